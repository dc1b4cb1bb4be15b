// Lists of queues out of a survey: chosen, sorted and cut as a request says. Pure: a survey in, JSON out.
#pragma once

#include "cluster/identity/credential.hpp"
#include "node/admin/queues/queue_history.hpp"

#include <nlohmann/json.hpp>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace burrow {

/// One of an account's own people, who is shown that account alone, and of its queues those that the key names.
struct account_view {
  std::string account;             ///< empty: nobody was asked who they are
  std::vector<std::string> queues; ///< patterns; none = all
  identity::role role = identity::role::reader;
  /// If `queues` combines the keys of a token: those keys, the strongest first. `role` is that of only one of them.
  std::vector<std::shared_ptr<const identity::credential>> keys{};
  [[nodiscard]] bool covers(const queue_ref& which) const {
    return which.tenant == account && identity::matches(queues, which.queue);
  }
};
/// What they may see of a survey: whatever is made of that tells nothing of others.
[[nodiscard]] survey part_of(const survey& all, const account_view& of);

struct queue_choice {
  std::string account;       ///< empty: all
  std::string text;          ///< stands in `account/queue`
  std::string where;         ///< one of queue_conditions(); empty: all
  std::string sort = "name"; ///< one of queue_orders()
  std::optional<bool> down;  ///< nothing: names up, figures down
  std::size_t limit = 100, after = 0;
  bool nests_deliveries = false; ///< delivery queues are part of the row of their source
  /// The queues that Celery and Django keep for themselves are only counted, while they are healthy.
  bool folds_framework_queues = false;
};
/// growing, old, idle (nobody takes), dead (its dead-letter queue holds something), paused, discarded, expiring,
/// failing, problem (its verdict is not ok).
[[nodiscard]] std::span<const std::string_view> queue_conditions();
[[nodiscard]] std::span<const std::string_view> queue_orders();

[[nodiscard]] bool is_in(std::string_view condition, const survey& all, const surveyed_queue& q);
/// Messages more (or less) than a minute ago, a second.
[[nodiscard]] double growth_of(const surveyed_queue& q);
[[nodiscard]] nlohmann::ordered_json page_of(const survey& all, const queue_choice& what);
/// The schema QueueDetail, without the addresses.
[[nodiscard]] nlohmann::ordered_json detail_of(const survey& all, const surveyed_queue& queue);
/// Of a history: a list a series, null where nothing is known.
[[nodiscard]] nlohmann::ordered_json json_of(const history_page& page);

} // namespace burrow
