// Keeps `export` and `apply` with a tenant's key within its account and its queue patterns. The node enforces both.
// These checks make a file fail before its first change, and protect the routes to queues that the key cannot see.
#pragma once

#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/commands/definitions/definitions.hpp"

namespace burrow {

/// Like read_account(), but also finds the subscriptions whose delivery queues are outside the key's patterns,
/// and all unmanaged queues.
[[nodiscard]] account_listing read_own_account(cli_client& client, const std::string& account);

/// Fails if the file has tenants, keys, or items of another account.
void check_own_account(const definitions& wanted, const std::string& account);

/// Removes the queues and subscriptions that lead outside the key's patterns, so that they are neither exported nor
/// pruned. Returns a note for each. Fails if `wanted` would replace one.
[[nodiscard]] std::vector<std::string> omit_hidden_routes(definitions& current, const definitions& wanted);

/// Fails unless the key can manage every queue that the steps name.
void check_queue_rights(cli_client& client, const apply_plan& plan);

} // namespace burrow
