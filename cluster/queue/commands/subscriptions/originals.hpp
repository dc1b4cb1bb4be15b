// A native message has no ttl by default, but the originals in a queue that only feeds subscriptions would fill the
// quota. So they get four days until a client takes from the queue, and that first take removes their ttl again. It
// cannot tell them from other messages with a default ttl, such as those of SQS, which are then kept too.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// For a queue with subscriptions: whether its originals get that ttl, unless the node has a default of its own.
[[nodiscard]] inline bool only_feeds_subscriptions(const queue_record& queue) {
  return !queue.rules.default_ttl_s && !queue.rules.is_topic() && !queue.has_consumer();
}

/// Replaces `node.ttl` for an insert that makes copies.
[[nodiscard]] duration default_ttl_of_original(work& txn, queue_state& queue, const defaults& node);
/// Call it after a take has delivered messages, while none of the queue's messages is loaded.
void note_take(work& txn, queue_state& queue);

} // namespace burrow::queue
