// max_messages and max_bytes as one shard applies them. The router of a partitioned queue reports what the other
// partitions hold, and chooses the messages that `drop_oldest` discards (cluster/routing/limits/README.md).
#pragma once

#include "cluster/queue/records/work.hpp"

#include <limits>

namespace burrow::queue {

/// The most that a queue may hold on this shard.
struct size_limits {
  static constexpr std::uint64_t none = std::numeric_limits<std::uint64_t>::max();
  std::uint64_t messages = none, bytes = none;
};

/// What remains of a limit for this partition. A `limit` of 0 gives size_limits::none.
[[nodiscard]] std::uint64_t own_limit(const queue_record& queue, const defaults& fallback, std::uint64_t limit,
                                      std::uint64_t queue_usage::*quantity);
[[nodiscard]] size_limits size_limits_of(const queue_record& queue, const defaults& fallback);

/// Refuses a body that removing other messages cannot make room for. Errors: body_too_large, queue_full.
[[nodiscard]] errc check_body_fits(work& txn, const queue_record& queue, const defaults& fallback, std::uint64_t size);

/// If an atomic insert would not fit into the empty queue either, its items fail with too_large instead of queue_full.
/// Call it before the results of the stored items are cleared.
void mark_oversized_batch(work& txn, const queue_record& queue, const insert& command, insert_reply& outcome);

/// Drops messages of the range, oldest first, and returns their number. Check txn.ok().
[[nodiscard]] std::uint64_t drop_overflow(work& txn, queue_state& queue, const overflow_range& range);

} // namespace burrow::queue
