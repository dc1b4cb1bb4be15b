// What `burrow restore` says about the messages in a backup of either kind, before it restores them.
#pragma once

#include "cluster/backup/verify.hpp"
#include "node/cli/client/client.hpp"

namespace burrow {

/// For --dry-run. Adds `expired` and `tenants` to `out`, and returns their table. Both have only --tenant, if it is
/// set.
[[nodiscard]] std::string describe_census(const cli_context& context, backup::census_by_tenant tenants, cli_json& out);

/// Asks the user if the restored node would discard expired messages. Returns their number.
std::uint64_t confirm_expired(const cli_context& context, const backup::census_by_tenant& tenants, bool restarts_ttl);

} // namespace burrow
