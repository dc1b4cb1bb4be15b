// The copies of an SNS subscription whose target queue does not exist. They neither create it nor wait for it: each
// moves to the subscription's dead-letter queue if that exists, and is otherwise discarded. Check txn.ok().
#pragma once

#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/records/move_records.hpp"

namespace burrow::queue {

/// Whether the queue has settings or, from version 7, messages.
[[nodiscard]] bool exists_for_copies(work& txn, const queue_state& target);
/// Whether the target is such a queue. Only meaningful for a copy whose route ends on this shard.
[[nodiscard]] bool is_target_missing_here(work& txn, const queue_state& delivery);

/// Discards a copy that is in no queue, and releases its body.
void drop_undeliverable(work& txn, queue_state& delivery, const message& copy);
/// Dead-letters or discards a copy in the delivery queue. False if there is no room to move; then nothing has changed.
[[nodiscard]] bool divert_stored_copy(work& txn, queue_state& delivery, const held& copy);
/// The same for a copy, or a dead letter made of one, that another shard has refused. False if the caller has to put it
/// back into `source`, which may be any queue.
[[nodiscard]] bool divert_refused_move(work& txn, queue_state& source, const leaving_message& refused);

} // namespace burrow::queue
