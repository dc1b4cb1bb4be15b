// Gives a queue's home its layout back after the home's shard has lost data: by an accepted loss, a recovery, or the
// restore of a partial backup. Until then no node finds the messages in the other partitions.
#pragma once

#include "node/admin/common/shard_questions.hpp"

namespace burrow {

/// Copies the settings and the layout from the partition on `shard` to the home, unless the home's are as recent. That
/// makes it safe on a mere suspicion, and on several nodes at once. If the queue is being deleted, completes that
/// instead. Returns false if it should be tried again.
[[nodiscard]] bool repair_layout(caf::actor_system& system, const shard_reach& shards, const queue_ref& name,
                                 shard_id shard);

} // namespace burrow
