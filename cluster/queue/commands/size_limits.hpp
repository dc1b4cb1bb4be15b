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

/// Drops the oldest messages, including hidden and claimed ones, until one more of `size` bytes fits or the budget is
/// spent. So a limit that was lowered is reached in steps. `replaced` is the message that the new one replaces, or
/// null; it is not dropped. Errors: busy, if the new message would make the excess larger; not_here.
[[nodiscard]] errc drop_oldest(work& txn, queue_state& queue, size_limits limits, std::uint64_t size,
                               const message* replaced, std::uint64_t& dropped);
/// The same for a copy, which is stored in any case. It uses the entry's allowance for drops instead of its budget, so
/// that a full target cannot fail an insert into the source. Returns the number of dropped messages. Check txn.ok().
[[nodiscard]] std::uint64_t drop_oldest_for_copy(work& txn, queue_state& queue, std::uint64_t size);

/// Drops messages of the range, oldest first, and returns their number. Check txn.ok().
[[nodiscard]] std::uint64_t drop_overflow(work& txn, queue_state& queue, const overflow_range& range);

} // namespace burrow::queue
