// The shards that hold a queue, for the views and jobs that address shards directly.
#pragma once

#include "cluster/placement/route.hpp"
#include "cluster/queue/types/message_cursor.hpp"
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
  /// The query for the page at a cursor, with hidden messages and without bodies.
  [[nodiscard]] shard_question page_query(std::size_t partition, const queue::message_cursor& cursor, std::size_t limit,
                                          bool newest_first = false) const;
  [[nodiscard]] queue::command command(queue::action what) const {
    return {name, {}, std::move(what), queue::any_revision};
  }
};

/// Reads the layout from the queue's home. Returns nothing if that shard did not respond. Blocks its caller.
[[nodiscard]] std::optional<queue_partitions> ask_partitions(caf::actor_system& system, const shard_reach& shards,
                                                             const placement::routing& routing, const queue_ref& name);

/// Reads the page at a cursor, and advances the cursor. The page may be empty before the end. Returns nothing, and
/// leaves the cursor as it is, if the shard did not respond. Blocks its caller.
[[nodiscard]] std::optional<queue::messages_answer> read_page(caf::actor_system& system, const shard_reach& shards,
                                                              shard_question page_query, queue::message_cursor& cursor);

} // namespace burrow
