// Reads the source queue of a redrive that the node runs (partial_redrives.hpp). Blocks its caller.
#pragma once

#include "node/admin/common/queue_partitions.hpp"
#include "node/admin/tasks/redrive_selection.hpp"

namespace burrow {

struct redrive_source {
  caf::actor_system& system;
  const shard_reach& shards;
  const queue_partitions& partitions;

  struct partition_forecast {
    instant now; ///< by the clock of its shard
    /// Of several partitions: the place of this one's last message. Otherwise new messages could keep a redrive in one
    /// partition forever.
    std::optional<place> last;
    redrive_selection by_id; ///< those of the order's ids that move
  };
  struct forecast {
    bool has_origin = false;   ///< at least one message came from another queue
    std::uint64_t missing = 0; ///< of the order's ids
    std::vector<partition_forecast> by_partition;
  };
  /// Counts into `part` what the order would move. Nothing: a shard did not answer.
  [[nodiscard]] std::optional<forecast> count(const queue::redrive& order, partial_redrive& part) const;
  /// As read_page(), but without the origins that the patterns hide.
  [[nodiscard]] std::optional<queue::messages_answer> page(std::size_t partition, queue::message_cursor& cursor,
                                                           const std::vector<std::string>& patterns) const;
};

} // namespace burrow
