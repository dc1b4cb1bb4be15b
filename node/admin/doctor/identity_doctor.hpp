// What stands in the way of identity, or weakens it: facts in, findings out, as doctor.hpp has it. Keys that end soon
// are in identity_api.hpp.
#pragma once

#include "actors/gateway/access/keyless_accounts.hpp"
#include "cluster/identity/table.hpp"
#include "node/admin/doctor/doctor.hpp"

#include <set>
#include <string>
#include <vector>

namespace burrow {

/// Of one node: its mode, and who would be refused if it asked for keys. The object of the first one is the mode, by
/// which the nodes of a cluster are compared.
[[nodiscard]] std::vector<finding> diagnose_auth(const std::string& auth,
                                                 const std::vector<keyless_accounts::account>& keyless, instant now);
/// Accounts that hold something and belong to no tenant; nothing where tenants are not in use.
[[nodiscard]] std::vector<finding> without_tenant(const identity::table& all, const std::set<std::string>& accounts);
/// Up to eight names, and how many there are besides.
[[nodiscard]] std::string listed(const std::vector<std::string>& names);

inline constexpr const char* auth_check = "auth";

} // namespace burrow
