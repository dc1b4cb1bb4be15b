// Creates, changes and deletes subscriptions. A subscription is stored in four places, and only this file writes them:
// its own key, the key of its deadline, the source's list, and the record of its delivery queue.
#pragma once

#include "cluster/queue/records/subscription_records.hpp"
#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Whether the subscription has ended, and only remains until its backlog has moved.
[[nodiscard]] bool is_closed(const subscriber& one);

[[nodiscard]] subscription_reply run(work& w, queue_state& source, const subscribe& what);

/// Deletes the subscriptions of a source, or the subscription of a delivery queue. Check w.ok().
void delete_subscriptions(work& w, queue_state& q);
/// Deletes the subscription whose deadline has this value, once its backlog is in its dead-letter queue, if it has one.
/// It stays due if the budget falls to `floor` first. Check w.ok().
void expire_subscription(work& w, std::string_view deadline_value, std::size_t floor);
/// Stores a subscription in a state that is being rebuilt, after its queues. If the delivery queue was lost, so was
/// the knowledge of whether it was paused, and it comes back paused.
void restore_subscription(work& w, const stored_subscription& x);
/// Lets the ttl of a restored subscription start again.
void renew_subscription(work& txn, const stored_subscription& before, instant start);

/// Whether a client may make this change to the settings of a delivery queue. The others belong to its subscription.
[[nodiscard]] bool fits_delivery_queue(const configure& what, std::uint16_t version);

} // namespace burrow::queue
