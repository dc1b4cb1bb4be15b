// Reads lists that take many requests: accounts, queues, subscriptions and schedules.
#pragma once

#include "node/cli/client/client.hpp"

#include <set>

namespace burrow {

struct account_listing {
  std::vector<std::string> configured; ///< ACCOUNT/QUEUE of the queues with settings, except delivery queues
  std::vector<std::string> queues;     ///< ACCOUNT/QUEUE of all queues
  std::vector<std::string> scheduled;  ///< QUEUE of those with schedules
  std::vector<cli_json> subscriptions; ///< as read_subscriptions() returns them
  std::set<std::string> unmanaged;     ///< ACCOUNT/QUEUE of those that were left out; see managed_queues.hpp
};

/// The items of all pages. `list` is the member that holds them, or json_array. Fails if some shards did not respond.
[[nodiscard]] cli_json read_all(cli_client& client, const std::string& target, json_shape list);
/// Includes accounts that have no messages. Needs an operator's key.
[[nodiscard]] std::vector<std::string> read_account_names(cli_client& client);
/// Visits all queues of an account, including empty ones, with detail=full.
void each_queue(cli_client& client, const std::string& account, const std::function<void(const cli_json&)>& visit);
[[nodiscard]] account_listing read_account(cli_client& client, const std::string& account);
/// Adds the subscriptions of a queue to the listing, or else adds the queue to the unmanaged ones.
void add_subscriptions_of(cli_client& client, const named_queue& source, account_listing& listing);
[[nodiscard]] cli_json read_stats(cli_client& client, const named_queue& target);
/// As the native API returns them, each with the additional field `account`.
[[nodiscard]] std::vector<cli_json> read_subscriptions(cli_client& client, const named_queue& source);
/// As the native API returns them, each with the additional fields `account` and `queue`.
[[nodiscard]] std::vector<cli_json> read_schedules(cli_client& client, const named_queue& target, bool with_messages);

} // namespace burrow
