// Where a message that comes from another queue is stored: in which partition, and whether its queue accepts it at all.
#pragma once

#include "cluster/queue/records/work.hpp"
#include "cluster/queue/types/arrival_rules.hpp"

namespace burrow::queue {

/// The shard that should store the message, according to this shard's layout of `target`. `sender_revision` is that of
/// the route by which it came, or 0.
[[nodiscard]] move_route choose_partition(work& txn, const queue_state& target, const message& item, arrival_kind kind,
                                          std::uint64_t sender_revision = 0);

/// Where a move goes first. `shard` is the home of `target` or one of its partitions. Only if that is this shard can
/// the partition be chosen here; otherwise that shard redirects the move. Check txn.ok().
[[nodiscard]] move_route route_move(work& txn, const queue_ref& target, shard_id shard, const message& item,
                                    arrival_kind kind);

/// Whether the message should come again later, because this new partition does not have the queue's settings yet.
[[nodiscard]] bool awaits_settings(const work& txn, const queue_state& target, const move_route& route);

/// Returns true if the message must wait at its source because the queue is a topic, or because SQS has deleted it.
/// The latter renews the record of the deletion. Check txn.ok().
[[nodiscard]] bool refuse_copy(work& txn, const queue_state& target, arrival_kind kind);

/// Whether the name belonged to a subscription that was deleted or has expired. Check txn.ok().
[[nodiscard]] bool is_former_delivery_queue(work& txn, const queue_state& queue);

} // namespace burrow::queue
