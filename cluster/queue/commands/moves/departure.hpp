// The first step of a move to another shard (README.md).
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Numbers the move and stores it. Its bytes count for `q` until it has left. There must be room (moving.hpp).
/// `original` is what is put back if the target refuses it.
move_key depart(work& w, queue_state& q, moved_message m, const message& original, shard_id to, task_id task);

} // namespace burrow::queue
