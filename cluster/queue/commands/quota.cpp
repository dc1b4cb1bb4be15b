#include "cluster/queue/commands/quota.hpp"

#include "cluster/queue/commands/size_limits.hpp"

namespace burrow::queue {

errc join_bytes(work& w, const queue_state& q, const defaults& bounds, std::uint64_t size) {
  if (bounds.tenant_bytes_max == 0) return errc::ok;
  return w.usage(q.ref.tenant).bytes + size <= bounds.tenant_bytes_max ? errc::ok : errc::quota_exceeded;
}

errc admit_queue(work& w, const queue_state& q, const defaults& bounds) {
  if (bounds.tenant_queues_max == 0 || q.record.is_in_use()) return errc::ok;
  return w.usage(q.ref.tenant).queues < bounds.tenant_queues_max ? errc::ok : errc::quota_exceeded;
}

errc admit(work& w, const queue_state& q, const defaults& bounds, std::uint64_t size, std::uint64_t replaced) {
  const bool queue_counts = bounds.tenant_queues_max > 0 && !q.record.is_in_use();
  const bool bytes_count = bounds.tenant_bytes_max > 0 && size > replaced;
  if (!queue_counts && !bytes_count) return errc::ok;
  const tenant_record held = w.usage(q.ref.tenant);
  if (queue_counts && held.queues >= bounds.tenant_queues_max) return errc::quota_exceeded;
  if (bytes_count && held.bytes - replaced + size > bounds.tenant_bytes_max) return errc::quota_exceeded;
  return errc::ok;
}

std::uint64_t claims_left(const queue_record& q, const defaults& bounds) {
  const auto most = own_limit(q, bounds, q.rules.max_claimed.value_or(bounds.claimed_max), &queue_usage::claimed);
  if (most == size_limits::none) return most;
  return most > q.claimed ? most - q.claimed : 0;
}

} // namespace burrow::queue
