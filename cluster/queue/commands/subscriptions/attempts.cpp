#include "cluster/queue/commands/subscriptions/attempts.hpp"

namespace burrow::queue {

void discount_abandoned_claim(work& w, const queue_state& q, held& h) {
  const auto& fanout = q.record.fanout;
  message& m = h.item();
  if (!fanout.is_delivery || fanout.target || w.version() < version_counts_failures) return;
  if (!m.claimed || h.now.changed || m.claims == 0) return;
  --m.claims;
  h.now.changed = true; // a late unclaim must not take it off again
}

} // namespace burrow::queue
