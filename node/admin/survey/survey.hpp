// The record of a queue, and the records of many queues at one time. Lists, verdicts and metrics are all computed from
// these. Pure.
#pragma once

#include "cluster/queue/types/query.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// Why the last attempt of a subscription got no response. Its error is only for owners, because it may name the
/// target.
enum class delivery_obstacle : std::uint8_t { missing_queue, silent_url, unreadable_secrets, forbidden_url };

/// Where a subscription delivers. A name that the viewer may not see is empty.
struct delivery_target {
  std::string queue, dead_letter;
  std::string host; ///< of a URL, whose path may hold a secret
  bool is_url = false, has_filter = false;
  delivery_obstacle obstacle = delivery_obstacle::silent_url;
};

/// The settings that views need. All of them would be too large to keep for every queue.
struct surveyed_settings {
  std::string dead_letters{}; ///< the queue that its rule names; empty = none
  bool insert_paused = false, take_paused = false, has_deny_policy = false;
  bool needs_receivers = false; ///< its copies or dead letters do not create their queue
  bool is_unattended = false;   ///< it has the label workers=none, and no expected_wait
  bool has_group_rate = false;
  std::optional<duration> expected_wait{};
  std::uint64_t max_messages = 0, max_bytes = 0, max_claimed = 0; ///< limits that refuse requests; 0 = none
  std::shared_ptr<const delivery_target> target{};                ///< of a delivery queue
  duration keep_finished{0};
  std::uint64_t keep_finished_bytes = 0; ///< of the whole queue; 0 = no limit
};

/// One partition of a queue, or the sum of all of them.
///
/// A listing supplies the summary. The rest of `stats` and the settings are the queue's details. They take further
/// reads (queue_details.hpp), so they may be older than the summary, or missing.
struct surveyed_queue {
  tenant_id account{};
  shard_id shard{};
  queue::stats_answer stats{};
  surveyed_settings settings{};
  instant read_at{};        ///< when the details were read
  instant minute_full_at{}; ///< until then stats.last_minute lacks what the previous leader counted
  bool has_details = false;
  bool is_outdated = false;          ///< the queue may have changed since `read_at`
  bool is_silent = false;            ///< its shard did not respond, so these are earlier figures
  instant evicted_until{};           ///< until then it lacks endings that keep_finished alone would have kept
  std::uint32_t oldest_attempts = 0; ///< these three describe its oldest message
  bool oldest_never_expires = false;
  bool oldest_is_dead_letter = false;
  bool keeps_dead_letters = false; ///< of another queue, so it needs no workers
  bool hides_dead_letters = false; ///< the viewer may not see its dead-letter queue

  // Only for lister_scope::led_shards.
  bool is_sampled = false;   ///< it is within the limit, and gets series
  bool has_failures = false; ///< its leader reported failed attempts or refused inserts in the last minute
  duration kept_until{0};    ///< until this steady time it can be sampled even if it is empty
  duration active_until{0};  ///< likewise, but after all others: only its leader has seen it in use

  [[nodiscard]] const queue::queue_summary& summary() const { return stats.summary; }
  [[nodiscard]] const std::string& name() const { return stats.summary.name; }
  [[nodiscard]] queue_ref ref() const { return {account, name()}; }
  [[nodiscard]] std::uint64_t messages() const {
    return stats.summary.visible + stats.summary.delayed + stats.summary.claimed;
  }
  [[nodiscard]] bool is_topic() const { return stats.summary.topic.has_value(); }
  [[nodiscard]] bool is_partitioned() const { return stats.summary.partitions > 1; }
  [[nodiscard]] bool is_active() const { return stats.last_minute != queue::activity{} || stats.groups.any(); }
  [[nodiscard]] bool is_dead_letter_queue() const {
    return !stats.summary.is_delivery_queue && (keeps_dead_letters || oldest_is_dead_letter);
  }
  /// Whether only its counts of discarded messages are left, so that it does not count as a queue.
  [[nodiscard]] bool is_gone() const;
  /// For how long its oldest visible message has been visible.
  [[nodiscard]] duration waited(instant now) const;
  /// The same, without the time that the holds and rates of groups account for.
  [[nodiscard]] duration waited_for_workers(instant now) const;
  /// How many of its jobs could run at once, if there were enough workers. It may be too high, but not too low.
  [[nodiscard]] std::uint64_t runnable() const;
  /// By how many messages it has grown in the last minute.
  [[nodiscard]] double rise() const;
};
using queue_list = std::vector<surveyed_queue>;

/// Sets keeps_dead_letters from the settings of the other queues.
void mark_dead_letter_queues(queue_list& all);
/// Adds up the records of each name, which must be adjacent. The settings are those of the first partition.
[[nodiscard]] queue_list join_partitions(const queue_list& parts);

struct survey {
  instant at;            ///< when it began
  bool complete = false; ///< every shard responded
  bool calm = false;     ///< no queue did anything in its last minute, and all details are current
  std::shared_ptr<const queue_list> queues = std::make_shared<queue_list>(); ///< by account and name, in byte order
  /// The same with a record for each partition. Without partitioned queues it is the same list.
  std::shared_ptr<const queue_list> parts = queues;
  bool is_old = false; ///< it stands in for a newer survey that is overdue

  /// Null if there is no such queue.
  [[nodiscard]] const surveyed_queue* find(const queue_ref& name) const;
  /// Null if it is not listed. A default target counts only while it holds dead letters.
  [[nodiscard]] const surveyed_queue* dead_letter_queue_of(const surveyed_queue& source) const;
  [[nodiscard]] std::vector<const surveyed_queue*> deliveries_of(const surveyed_queue& source) const;
};

} // namespace burrow
