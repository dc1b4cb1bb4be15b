// The first step of a move to another shard, and the limits on open moves (README.md).
#pragma once

#include "cluster/queue/records/work.hpp"
#include "cluster/queue/types/arrival_rules.hpp"

namespace burrow::queue {

/// Whether one more message of the tenant may leave for that shard. Check txn.ok().
[[nodiscard]] bool has_room(work& txn, const tenant_id& tenant, shard_id to, arrival_kind kind);

/// Numbers the move and stores it. Its bytes count for `source` until it has left. There must be room. `original` is
/// what is put back if the target refuses it; it may be null where leaving_message::original is not needed.
move_key depart(work& txn, queue_state& source, moved_message moved, const message* original, const move_route& route,
                task_id task);

/// Stores a move under the next number for the route's shard. A redirected move needs no room, because it is open
/// already. So moves between two full shards cannot block each other.
move_key open_move(work& txn, leaving_message leaving, const move_route& route);

} // namespace burrow::queue
