// What the audit log says about a change of a key or a tenant. It never includes a secret.
#pragma once

#include "node/admin/identity/identity_orders.hpp"

namespace burrow {

using audit_facts = std::vector<std::pair<std::string, std::string>>;

/// Call it before the change, because the facts of an existing key are read from `known`.
[[nodiscard]] audit_facts audit_facts_of(const key_change& change, const identity_store& known);
[[nodiscard]] audit_facts audit_facts_of(const tenant_order& change);

/// Empty for operator and monitor keys.
[[nodiscard]] std::string tenant_name_of(const identity_store& known, const identity::credential& key);
/// Logs a sign-in or sign-out. `key` is null for operator.key, and for a key that has been deleted.
void audit_session(audit_log& log, const identity_store& known, audit_event line, const identity::credential* key);

} // namespace burrow
