// Records the end of an attempt, in the counts of the entry and in the queue's setbacks (records/setbacks.hpp). Call
// these while the message is still in the queue, and then save or remove it.
#pragma once

#include "cluster/queue/records/loaded_message.hpp"

namespace burrow::queue {

void note_finished(queue_state& queue);
void note_failed(work& txn, queue_state& queue, const message& job);
/// A failure that no worker has reported: the claim has expired, or was cut to 0 s.
void note_abandoned(work& txn, queue_state& queue, const message& job);
/// The former case, which also calls blame_expired_claim().
void note_expired_claim(work& txn, queue_state& queue, held& loaded);
/// Makes that the job's last error, so that an earlier error is not taken for its cause.
void blame_expired_claim(work& txn, queue_state& queue, held& loaded);
/// A failure that the worker reports by inserting the retry (message::republished).
void note_republished(queue_state& queue);
void note_released(work& txn, queue_state& queue, const message& job);

/// If the queue keeps no setbacks, the jobs that wait to retry after an error count as its failed ones.
[[nodiscard]] setback_counts setbacks_of(work& txn, const queue_state& queue);

} // namespace burrow::queue
