// Chooses the messages that `drop_oldest` discards: the oldest of the whole queue, whichever partitions hold them.
#pragma once

#include "cluster/queue/types/query.hpp"
#include "cluster/routing/limits/usage.hpp"

#include <map>

namespace burrow::partitioning {

struct planned_drop {
  queue::overflow_range range;
  std::uint64_t bytes = 0;
};

/// `oldest` has the first messages of each partition. The plan frees less than `excess` if a list is too short to tell
/// which message comes next.
[[nodiscard]] std::map<shard_id, planned_drop> plan_overflow(const std::map<shard_id, queue::messages_answer>& oldest,
                                                             queue_usage excess);

} // namespace burrow::partitioning
