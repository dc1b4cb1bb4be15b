// The shards that hold a queue, for the views and jobs that address shards directly.
#pragma once

#include "cluster/placement/route.hpp"
#include "node/admin/common/shard_questions.hpp"

namespace burrow {

/// Its queries and commands are for one partition, whatever becomes of the layout meanwhile.
struct queue_partitions {
  queue_ref name;
  std::vector<shard_id> shards; ///< in the order of the partitions; never empty

  [[nodiscard]] std::size_t size() const { return shards.size(); }
  [[nodiscard]] shard_question query(std::size_t partition, decltype(queue::query::what) what) const {
    return {shards[partition], {name, std::move(what), queue::any_revision}};
  }
  [[nodiscard]] queue::command command(queue::action what) const {
    return {name, {}, std::move(what), queue::any_revision};
  }
};

/// Reads the layout from the queue's home. Returns nothing if that shard did not respond. Blocks its caller.
[[nodiscard]] std::optional<queue_partitions> ask_partitions(caf::actor_system& system, const shard_reach& shards,
                                                             const placement::routing& routing, const queue_ref& name);

} // namespace burrow
