// Restores one tenant, or one of its queues, into a running cluster.
//
// Messages are numbered in the order of the backup, and sent as arrivals from shard 0, which never moves messages
// itself. A shard ignores a number that it has seen, so a restore that is repeated with the same `life` duplicates
// nothing. restore_journal.hpp chooses the life, and lets a restore continue in a later one.
#pragma once

#include "cluster/backup/cluster_access.hpp"
#include "cluster/backup/read.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::backup {

/// What a restore decides before it sends the first message.
struct restore_plan {
  struct number_range {
    std::uint64_t first = 0, last = 0;
    bool operator==(const number_range&) const = default;
  };
  /// A hash of the shard to which each message goes. If that changed, a shard's numbers would mean other messages.
  std::optional<hash128> placement{};
  /// The messages that the queue still had, ascending. They stay left out after workers have consumed them.
  std::vector<number_range> present{};
  bool is_truncated = false; ///< the end of `present` was too long to be stored
  bool operator==(const restore_plan&) const = default;
};

struct tenant_restore_options {
  tenant_id tenant, as;
  placement::routing routing; ///< of the running cluster
  /// Higher than that of any earlier restore into this cluster, unless this continues the latest one.
  std::uint64_t life = 1;
  bool restarts_ttl = false;                           ///< each message gets its whole ttl again, from now
  std::size_t partitions_max = limits::partitions_max; ///< a queue that had more partitions gets this many
  bool accepts_loss = false;                           ///< restore the rest of a damaged backup
  /// If they are set, only the messages of `queue` that `as_queue` lacks are restored.
  std::string queue{}, as_queue{};
  bool is_dry_run = false; ///< counts without changing anything; it needs `queue`

  // Of the interrupted restore that this one continues.
  restore_plan earlier_plan{};
  std::map<shard_id, std::uint64_t> delivered{}; ///< the highest number that each shard has received

  /// Called before the first message is sent. An error stops the restore.
  std::function<result<void>(const restore_plan&)> before_sending{};
};

struct tenant_restore_counts {
  std::uint64_t queues = 0, messages = 0;
  std::uint64_t restored_earlier = 0;     ///< of `messages`, those that the interrupted restore had sent
  std::uint64_t expired = 0, present = 0; ///< left out, and not counted in `messages`
  damage_report damage{};
  bool drops_dead_letter_rule = false; ///< the queue is restored under the name of its dead-letter queue
  // Of one queue.
  std::uint64_t paused_subscriptions = 0;           ///< restored with their topic
  std::vector<std::string> missing_subscriptions{}; ///< the targets that it has only in the backup
  std::vector<std::string> missing_schedules{};     ///< likewise, by name
};

/// `scratch` is an empty store with room for the messages. Nothing is sent before all of them have been read and
/// checked. Errors: config_invalid (the backup lacks the tenant or queue, or the interrupted restore cannot continue),
/// unavailable, stopped, and those of load_shard().
[[nodiscard]] result<tenant_restore_counts> restore_tenant(restore_access& cluster, target& from,
                                                           const manifest& backup, store& scratch,
                                                           const tenant_restore_options& options);

} // namespace burrow::backup
