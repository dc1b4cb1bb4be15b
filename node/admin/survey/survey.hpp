// The queues of the cluster at one time. Pure.
#pragma once

#include "cluster/queue/types/effect.hpp"
#include "cluster/queue/types/settings.hpp"
#include "cluster/queue/types/subscription.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace burrow {

class shard_client;

/// Where a subscription delivers. A name that the viewer may not see is empty.
struct delivery_target {
  std::string queue, dead_letter;
  std::string host; ///< of a URL, whose path may hold a secret
  bool is_url = false, has_filter = false;
};

/// What a listing does not say about a queue (queue_details.hpp). A survey keeps it until it reads the queue again.
struct queue_details {
  bool looked_into = false; ///< the members below have been read
  instant read_at{};
  bool is_outdated = false;   ///< the queue has changed since then
  queue::activity minute{};   ///< in the last 60 s
  instant minute_full_at{};   ///< until then `minute` lacks what the previous leader counted
  std::uint64_t retrying = 0; ///< delayed messages that have a last error
  instant rate_due{};         ///< as in queue::queue_summary; the latest of its partitions
  bool oldest_is_dead_letter = false;
  std::string dead_letters{}; ///< the queue that they go to; empty = none
  bool insert_paused = false, take_paused = false, has_deny_policy = false;
  bool needs_receivers = false; ///< its copies or dead letters do not create their queue
  bool is_unattended = false;   ///< it has the label workers=none
  std::uint64_t max_messages = 0, max_bytes = 0, max_claimed = 0; ///< limits that refuse requests; 0 = none
  std::shared_ptr<const delivery_target> target{};                ///< of a delivery queue
};

struct surveyed_queue : queue_details {
  std::string account, queue;
  shard_id shard;
  std::uint64_t visible = 0, delayed = 0, claimed = 0, moving = 0, bytes = 0;
  std::uint64_t blocked = 0; ///< of the visible ones: they wait behind others of their group
  instant oldest;            ///< since when a message has been visible; no_instant = none
  bool has_settings = false;
  bool is_silent = false;                                ///< its shard did not respond, so these are earlier figures
  bool hides_dead_letters = false;                       ///< the viewer may not see its dead-letter queue
  bool keeps_dead_letters = false;                       ///< of another queue: then nobody is missed who takes from it
  std::uint8_t partition = 0, partitions = 1, keyed = 1; ///< as in queue::queue_summary
  bool is_delivery_queue = false, is_topic = false;
  bool is_gone = false; ///< only its counts of discarded messages are left, so it does not count as a queue
  queue::discard_counts discards;
  queue::expiry_forecast next_expiry;
  queue::delivery_health delivery{};
  std::uint64_t schedules = 0, subscriptions = 0;

  [[nodiscard]] std::uint64_t messages() const { return visible + delayed + claimed; }
  [[nodiscard]] queue_ref ref() const { return {account, queue}; }
  /// For how long its oldest visible message has been visible.
  [[nodiscard]] duration waited(instant now) const {
    return visible == 0 || oldest == no_instant || oldest > now ? duration{0} : now - oldest;
  }
  /// By how many messages it has grown in the last minute.
  [[nodiscard]] double rise() const {
    const auto removed = minute.deleted + minute.expired + minute.dead;
    return is_topic ? 0 : static_cast<double>(minute.inserted) - static_cast<double>(removed);
  }
};
using queue_list = std::vector<surveyed_queue>;
/// Sets keeps_dead_letters by what the others say.
void mark_dead_letter_queues(queue_list& all);
/// Adds up the entries of each name, which must be adjacent. The settings are those of the first partition.
[[nodiscard]] queue_list join_partitions(const queue_list& parts);

/// Puts the first queue of each account first, then the second of each, and so on. A limit on the list then gives
/// every account its share.
template <class Queue>
void interleave_accounts(std::vector<Queue*>& queues) {
  std::map<std::string_view, std::size_t> counts;
  std::vector<std::pair<std::size_t, Queue*>> ranked;
  ranked.reserve(queues.size());
  for (Queue* const one : queues) ranked.emplace_back(counts[one->account]++, one);
  std::ranges::stable_sort(ranked, {}, [](const auto& entry) { return entry.first; });
  std::ranges::transform(ranked, queues.begin(), [](const auto& entry) { return entry.second; });
}

struct survey {
  instant at;            ///< when it began
  bool complete = false; ///< every shard answered
  bool calm = false;     ///< no queue did anything in its last minute, and all details are current
  std::shared_ptr<const queue_list> queues = std::make_shared<queue_list>(); ///< by account and name, in byte order
  /// The same with an entry for each partition. Without partitioned queues it is the same list.
  std::shared_ptr<const queue_list> parts = queues;
  bool is_old = false; ///< it stands in for a newer survey that is overdue
  /// Null: there is none of that name.
  [[nodiscard]] const surveyed_queue* find(const queue_ref& which) const;
  [[nodiscard]] const surveyed_queue* dead_letter_queue_of(const surveyed_queue& source) const;
  [[nodiscard]] std::vector<const surveyed_queue*> deliveries_of(const surveyed_queue& source) const;
};

} // namespace burrow
