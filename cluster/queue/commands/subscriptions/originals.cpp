#include "cluster/queue/commands/subscriptions/originals.hpp"

#include "cluster/queue/commands/reindex.hpp"

namespace burrow::queue {

duration default_ttl_of_original(work& txn, queue_state& queue, const defaults& node) {
  if (!node.is_ttl_unset || txn.version() < version_0_10 || !only_feeds_subscriptions(queue.record)) return node.ttl;
  queue.record.consumers.has_expiring_originals = true;
  return std::chrono::seconds(limits::default_ttl_s);
}

void note_take(work& txn, queue_state& queue) {
  queue_consumers& consumers = queue.record.consumers;
  if (consumers.was_taken || txn.version() < version_0_10) return;
  // A default_ttl that was set meanwhile has already extended them.
  const bool extends = consumers.has_expiring_originals && !queue.record.rules.default_ttl_s;
  consumers = {.is_known = true, .was_taken = true};
  if (extends) end_retention(txn, queue);
}

} // namespace burrow::queue
