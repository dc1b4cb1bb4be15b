// The copies that an insert makes for the subscriptions of its queue, and how they reach a target queue.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

#include <vector>

namespace burrow::queue {

/// The delivery queues of the subscriptions that have not expired. The pointers are valid until work::roll_back().
/// Check w.ok().
[[nodiscard]] std::vector<queue_state*> open_delivery_queues(work& w, const queue_state& source);

/// The same for those that copy arrivals.
[[nodiscard]] std::vector<queue_state*> open_arrival_queues(work& txn, const queue_state& source);
/// Gives each of them a copy of a message that has just arrived. `was_shared`: its body had a count of holders before.
/// The copies only enter their delivery queues, so that one arrival cannot cause another.
void copy_arrival(work& txn, const std::vector<queue_state*>& delivery_queues, const message& original,
                  bool was_shared);

/// Gives each of them a copy of a message that was just stored with a shared body. It cannot fail: the caller has
/// checked the work limit and the account's bytes.
void make_copies(work& w, const std::vector<queue_state*>& delivery_queues, const message& original);

/// Gives one of them a copy. The caller has counted it among the holders of the body. The copy gets `ttl`, if that is
/// set, unless its target queue has a default_ttl.
void give_copy(work& txn, queue_state& delivery, const message& original, const ttl_choice& ttl = {});

/// Moves the backlog of a delivery queue to its target queue, oldest first, until the budget falls to `floor`. Returns
/// false if it stopped for that reason.
[[nodiscard]] bool forward_backlog(work& txn, queue_state& delivery, std::size_t floor);

/// Records that the target queue has accepted a copy, or has refused it because it is missing or a topic.
void note_delivery(const work& txn, queue_state& delivery, bool is_refused);

} // namespace burrow::queue
