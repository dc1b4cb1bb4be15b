// Keeps a delivery queue in line with its subscription and its source, from version_webhook_controls on. Work on a
// whole backlog is recorded in the queue's record, and later entries do it a bounded part at a time. Check txn.ok().
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// If the queue is over its `max_backlog`, later entries remove its oldest messages.
void schedule_trim(const work& txn, queue_state& delivery);
/// The same, but it begins at once, on the entry's allowance for drops. Only for an insert: it creates dead letters, so
/// calling it for an arrival could nest without limit.
void trim_backlog(work& txn, queue_state& delivery);
/// Ends the delay of each message that waits for a retry, and forgets earlier failures. It works on any queue.
void retry_backlog(work& txn, queue_state& delivery);
/// Ends the delays of one group's jobs that have failed or were released. False if too many groups are being retried.
[[nodiscard]] bool retry_group(work& txn, queue_state& queue, const std::string& group);
/// Continues both kinds of work, if they are due, until the budget falls to `floor`. False if it stopped for that
/// reason.
[[nodiscard]] bool continue_upkeep(work& txn, queue_state& delivery, std::size_t floor);

/// Whether all webhooks of the source can change to the order that `next` implies now.
[[nodiscard]] bool can_follow_source(work& txn, const queue_state& source, const queue_rules& next);
/// Gives the delivery queue of a webhook `groups = fifo` if the source has it, and otherwise no groups.
void follow_source(work& txn, const queue_state& source, queue_state& delivery);
/// Call it after a client has changed the settings of a source or of a delivery queue.
void after_settings_change(work& txn, queue_state& queue, const queue_rules& before);

} // namespace burrow::queue
