// Changes of settings that affect every stored message: a new retention, and new settings for groups. The command only
// records the change in the queue. Later entries reindex the messages, a bounded number at a time.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Applies the retention of the queue's current rules to its messages. It replaces a change that is still running.
void begin_retention(work& txn, queue_state& queue, const queue_rules& before, duration fallback,
                     bool only_extends = false);
/// Extends the unexpired messages that have the default ttl, if the queue's own default_ttl is new, or longer than
/// before. Returns whether it is.
bool extend_retention(work& txn, queue_state& queue, const queue_rules& before, duration fallback);
/// The unexpired messages that have the default ttl no longer expire.
void end_retention(work& txn, queue_state& queue);
/// Rewrites messages until the budget falls to `floor`. False if some are left.
bool continue_retention(work& txn, queue_state& queue, std::size_t floor);

/// Call it when the mode of groups has changed, or max_group_claimed was raised.
void begin_regroup(work& txn, queue_state& queue, group_mode old_mode);
/// Continues that in all queues, for at most `messages_max` messages.
void regroup(work& txn, std::size_t messages_max);

} // namespace burrow::queue
