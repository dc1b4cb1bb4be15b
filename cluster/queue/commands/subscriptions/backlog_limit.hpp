// What counts towards a subscription's `max_backlog`. Messages that wait to move are on their way out already. A
// claimed copy may be reaching its receiver, so it counts only when its claim has ended.
#pragma once

#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

/// Whether the queue would have too many copies after `added` more.
[[nodiscard]] inline bool exceeds_backlog_limit(const queue_record& queue, std::uint64_t added = 0) {
  const std::uint64_t limit = queue.fanout.upkeep.max_backlog;
  return limit > 0 && queue.messages() + added > limit + queue.moves.lined + queue.claimed;
}

/// Whether it would have too many if all its claims ended in failure.
[[nodiscard]] inline bool may_exceed_backlog_limit(const queue_record& queue) {
  return exceeds_backlog_limit(queue, queue.claimed);
}

} // namespace burrow::queue
