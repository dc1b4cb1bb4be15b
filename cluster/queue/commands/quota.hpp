// What a tenant holds on this shard, and whether more is admitted. Counts what stored_size.hpp says, and a fixed size
// for each idempotency key and producer. Taking and deleting is never refused here.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Whether the tenant may store a message of `size` bytes in the queue, in place of `replaced` bytes.
/// Errors: quota_exceeded.
[[nodiscard]] errc admit(work& w, const queue_state& q, const defaults& bounds, std::uint64_t size,
                         std::uint64_t replaced);

/// Whether the tenant may store so many bytes that are no message's. Errors: quota_exceeded.
[[nodiscard]] errc join_bytes(work& w, const queue_state& q, const defaults& bounds, std::uint64_t size);

/// Whether a queue that holds nothing may get settings. Errors: quota_exceeded.
[[nodiscard]] errc admit_queue(work& w, const queue_state& q, const defaults& bounds);

/// Messages that may still be claimed in the queue.
[[nodiscard]] std::uint64_t claims_left(const queue_record& q, const defaults& bounds);

} // namespace burrow::queue
