// Reads the source queue of a redrive that the node runs (partial_redrives.hpp). Blocks its caller.
#pragma once

#include "cluster/placement/route.hpp"
#include "node/admin/tasks/redrive_selection.hpp"
#include "node/admin/common/shard_questions.hpp"

namespace burrow {

struct redrive_source {
  caf::actor_system& system;
  const shard_reach& shards;
  shard_id shard;
  const queue_ref& name;

  struct forecast {
    instant now;               ///< by the clock of the shard
    bool has_origin = false;   ///< at least one message came from another queue
    std::uint64_t missing = 0; ///< of the order's ids
    redrive_selection by_id;   ///< those of the order's ids that move
  };
  /// Counts into `part` what the order would move. Nothing: the shard did not answer.
  [[nodiscard]] std::optional<forecast> count(const queue::redrive& order, partial_redrive& part) const;
  /// The messages after a place, without the origins that the patterns hide. Nothing: the shard did not answer.
  [[nodiscard]] std::optional<queue::messages_answer> page(place after, const std::vector<std::string>& patterns) const;
};

} // namespace burrow
