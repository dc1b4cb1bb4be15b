// The machine version: which behaviour an entry is applied with. It is raised by a logged command (set_version), never
// by a binary's build date, so that all replicas change at the same index. Numbers are never reused.
#pragma once

#include "cluster/base/error.hpp"

#include <array>
#include <cstdint>

namespace burrow::queue {

/// A state that never saw set_version is of this version.
inline constexpr std::uint16_t version_first = 1;
/// A take keeps how far it came through hidden messages also where it found nothing behind them. The repeat of a batch
/// with a key tries again what was refused for a passing reason. A batch that is refused as a whole undoes what
/// messages that expired meanwhile changed in other queues.
inline constexpr std::uint16_t version_repeats_refused = 2, version_passes_hidden = 2, version_undoes_moves = 2;
/// Settings may say how groups are served, and ids of messages are remembered (groups.hpp, deduplication.hpp).
inline constexpr std::uint16_t version_groups = 3;
/// The record of a group names the messages that come next, so that a take need not search for them.
inline constexpr std::uint16_t version_groups_ahead = 4;
/// A message records where its ttl came from, so that it can follow the retention of its queue (retention.hpp).
inline constexpr std::uint16_t version_retention = 5;
/// Arrivals can be held while a backup is cut, and a restored message arrives with the rest of its delay.
inline constexpr std::uint16_t version_backups = 5;
/// Bodies can have a trailer (message.hpp), and settings can have properties (settings.hpp).
inline constexpr std::uint16_t version_trailers = 5, version_properties = 5;
/// A message records when it was first claimed.
inline constexpr std::uint16_t version_first_claim = 5;
/// A command can depend on whether a queue exists, which means that it has settings. A queue is deleted in one step.
inline constexpr std::uint16_t version_existence = 5;
/// A claim can be read, renewed and released by its id (commands/takes/named_claims.hpp), and a list can have a filter.
inline constexpr std::uint16_t version_named_claims = 5, version_list_filters = 5;
/// A queue can have subscriptions (commands/subscriptions/README.md).
inline constexpr std::uint16_t version_subscriptions = 5;
/// A queue can have several partitions (commands/partitions/README.md).
inline constexpr std::uint16_t version_partitions = 5;
/// limits::gateways_max applies to each of 256 buckets, chosen by the high byte of the random id.
/// That is four times the HTTP threads of the largest cluster. Only a silent gateway is evicted, so no retry is lost.
inline constexpr std::uint16_t version_many_gateways = 5;
/// The default ttl of a message with a long delay starts when the delay ends.
inline constexpr std::uint16_t version_ttl_after_delay = 6;
/// After a retryable refusal, the later entries of the same producer are refused too.
inline constexpr std::uint16_t version_producer_order = 6;
/// The metadata of copies counts towards the stored bytes of an account.
inline constexpr std::uint16_t version_counts_copies = 6;
/// The size limits of a partitioned queue apply to the whole queue instead of to equal shares.
inline constexpr std::uint16_t version_whole_queue_limits = 6;
/// A shard records how many messages each queue has discarded, and why.
inline constexpr std::uint16_t version_discards = 6;
/// An insert can skip the copies for subscribers, and can give a dead letter its origin.
inline constexpr std::uint16_t version_imports = 6;
/// A task can have a filter, wait for another task, purge by age, and have a part on each partition (task.hpp).
inline constexpr std::uint16_t version_task_parts = 6;
/// Moved messages go to the partition of their key, and tenants share the open moves between two shards. A copy gets
/// its target's delay and `drop_oldest`. Some deleted queues are not created again (records/deleted_queues.hpp).
inline constexpr std::uint16_t version_arrivals = 6;
/// A claim in a webhook's delivery queue counts only if the sender reports a failure.
inline constexpr std::uint16_t version_counts_failures = 6;
/// A message records when it became visible, if that was after its insert.
inline constexpr std::uint16_t version_visible_since = 6;
/// Outcomes of jobs with their last error, back-off, rates, and replacements that wait for a claim to end.
inline constexpr std::uint16_t version_jobs = 6;
/// A message can be due at a given time, and a delay can be longer than a claim.
inline constexpr std::uint16_t version_long_delays = 6;
/// A subscription has limits, sealed headers and recent attempts, can copy arrivals, and follows the `groups` of its
/// source. A copy knows its original (commands/subscriptions/README.md).
inline constexpr std::uint16_t version_webhook_controls = 6;
/// A queue can have recurring schedules (commands/schedules/README.md).
inline constexpr std::uint16_t version_schedules = 6;
/// A queue can be a topic, and its subscriptions can have filters (commands/topics/README.md).
inline constexpr std::uint16_t version_topics = 6;
/// The version of 0.4.0.
inline constexpr std::uint16_t version_0_4 = 7;
/// Claims choose how they serve groups and can outlive a ttl, retries keep their delay, a raised default_ttl extends
/// the backlog, and retries and schedules can be run now (commands/takes/README.md).
inline constexpr std::uint16_t version_job_progress = version_0_4;
/// The version of 0.5.0.
inline constexpr std::uint16_t version_0_5 = 8;
/// The version of 0.6.0.
inline constexpr std::uint16_t version_0_6 = 9;
/// The version of 0.7.0.
inline constexpr std::uint16_t version_0_7 = 10;
/// The version of 0.8.0.
inline constexpr std::uint16_t version_0_8 = 11;
/// The version of 0.9.0.
inline constexpr std::uint16_t version_0_9 = 12;
/// The version of 0.10.0, which is not released yet and may still change. A queue without settings discards nothing.
inline constexpr std::uint16_t version_0_10 = 13;
/// That of the previous release, to which nodes can go back until the upgrade is finalized. Log entries of all earlier
/// versions are still applied, but a node raises such a directory when it starts (node/server/old_directory.hpp).
inline constexpr std::uint16_t version_oldest_served = version_0_9;
/// The highest that this binary can apply. The shard's record says which one is in force.
inline constexpr std::uint16_t version_supported = version_0_10;

struct released_version {
  std::uint16_t version;
  const char* release; ///< the oldest that can apply it
};
/// The versions whose results must never change. The model test, the simulator's upgrades and the recorded state hashes
/// all draw from this list.
inline constexpr std::array<released_version, 12> released_versions{{{1, "0.1.0"},
                                                                     {2, "0.1.0"},
                                                                     {3, "0.1.0"},
                                                                     {4, "0.1.0"},
                                                                     {5, "0.2.0"},
                                                                     {6, "0.3.0"},
                                                                     {7, "0.4.0"},
                                                                     {8, "0.5.0"},
                                                                     {9, "0.6.0"},
                                                                     {10, "0.7.0"},
                                                                     {11, "0.8.0"},
                                                                     {12, "0.9.0"}}};
static_assert(released_versions.back().version + 1 >= version_supported, "the last release is missing");

/// The error for a command that needs a version which the cluster has not enabled.
[[nodiscard]] error upgrade_required(std::uint16_t version);

} // namespace burrow::queue
