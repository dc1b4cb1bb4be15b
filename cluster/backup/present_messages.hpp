// The messages that a running queue still has, so that its restore can leave them out.
//
// A message keeps its internal id when it moves, so one that has become a dead letter, or has been redriven to its
// origin, is found too. Queues are read in the direction of those moves, with the moves in progress between them. The
// ids are kept in the scratch store, because a queue may hold more of them than fit into memory.
#pragma once

#include "cluster/backup/cluster_access.hpp"
#include "cluster/placement/route.hpp"
#include "cluster/queue/types/message_cursor.hpp"

#include <functional>
#include <map>

namespace burrow::backup {

/// Errors of all functions: unavailable, stopped, and those of the store.
class present_messages {
 public:
  present_messages(restore_access& cluster, store& scratch, queue_ref name, const placement::routing& routing)
      : cluster_(cluster)
      , scratch_(scratch)
      , name_(std::move(name))
      , routing_(routing) {}

  /// Reads the messages that have entered the queue since the previous call.
  [[nodiscard]] result<void> read_queue();
  /// Reads the queue's dead letters in the queue `first`, and further along that queue's dead-letter rules.
  [[nodiscard]] result<void> read_dead_letters(const std::string& first);
  /// Reads a queue to which a redrive returns this queue's messages.
  [[nodiscard]] result<void> read_origin(const std::string& origin);

  /// Whether this message was read, or one with its name in the queue's partition on `shard`.
  [[nodiscard]] result<bool> contains(const queue::message& message, shard_id shard) const;

 private:
  using message_filter = std::function<bool(const queue::message&)>;
  struct running_queue {
    queue_ref name;
    std::vector<shard_id> shards;
    std::optional<queue::dead_letter_rule> rule;
  };

  result<running_queue> describe(const std::string& name);
  result<void> read_partition(const queue_ref& name, shard_id shard, queue::message_cursor& cursor,
                              const message_filter& counts);
  /// Reads `to`, and what moves between the two queues.
  result<void> read_neighbour(const running_queue& from, const running_queue& to, const message_filter& counts);
  result<void> read_moves(const running_queue& from, const running_queue& to, const message_filter& counts);
  result<void> read_leaving(shard_id from, shard_id to, const queue_ref& name, const message_filter& counts);

  restore_access& cluster_;
  store& scratch_;
  queue_ref name_;
  placement::routing routing_;
  std::map<shard_id, queue::message_cursor> cursors_; ///< in the queue's own partitions
};

} // namespace burrow::backup
