#include "cluster/queue/commands/takes/attempts.hpp"

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {
namespace {

/// A delivery queue has its delivery_health instead.
bool keeps_setbacks(work& txn, const queue_state& queue) {
  return txn.version() >= version_0_6 && !queue.record.fanout.is_delivery;
}

/// A dead letter of SQS keeps the count that it had in its source.
bool is_first_attempt(const message& job) {
  return job.claims <= 1 || (job.dead_letter && job.claims == job.dead_letter->claims + 1);
}

} // namespace

void note_finished(queue_state& queue) {
  ++queue.did.finished;
  if (!queue.record.setbacks.empty()) queue.record.setbacks = {};
}

void note_failed(work& txn, queue_state& queue, const message& job) {
  ++queue.did.failed;
  if (keeps_setbacks(txn, queue)) queue.record.setbacks.add_failure(job.place);
}

void note_abandoned(work& txn, queue_state& queue, const message& job) {
  note_failed(txn, queue, job);
  if (is_first_attempt(job)) ++queue.did.abandoned;
}

void note_expired_claim(work& txn, queue_state& queue, held& loaded) {
  note_abandoned(txn, queue, loaded.item());
  blame_expired_claim(txn, queue, loaded);
}

void blame_expired_claim(work& txn, queue_state& queue, held& loaded) {
  const message& job = loaded.item();
  if (txn.version() < version_0_10 || queue.record.fanout.is_delivery || is_replaced(job)) return;
  // Consumers without a name, such as those of SQS, let a claim run out in order to retry.
  if (!job.notes.holder && !job.last_error && !job.notes.republished) return;
  std::string text = "The claim ran out; its worker may have crashed or hung";
  if (job.notes.holder) text += ": " + job.notes.holder->worker;
  set_last_error(queue, loaded, {std::move(text), job.hidden_until});
}

void note_republished(queue_state& queue) {
  ++queue.did.failed;
  ++queue.did.republished;
}

void note_released(work& txn, queue_state& queue, const message& job) {
  if (keeps_setbacks(txn, queue)) queue.record.setbacks.add_release(job.place, txn.now());
}

setback_counts setbacks_of(work& txn, const queue_state& queue) {
  return keeps_setbacks(txn, queue) ? queue.record.setbacks.counts() : setback_counts{.failed = queue.record.retrying};
}

} // namespace burrow::queue
