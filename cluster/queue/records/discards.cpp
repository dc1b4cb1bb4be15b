#include "cluster/queue/records/discards.hpp"

#include "cluster/base/assert.hpp"

namespace burrow::queue {
namespace {

/// No name has this byte, and the deadline of a subscription starts with 0.
constexpr char discard_deadline_marker = 1;
/// A source of subscriptions has a consumer for the messages that arrive this long after a client last removed one.
constexpr duration consumer_presumed_for = std::chrono::hours(7 * 24);

bool is_set_to_drop(const queue_record& queue) { return queue.rules.overflow == overflow_rule::drop_oldest; }

/// Whether the message only stayed behind after its copies were made.
bool only_fed_subscriptions(const queue_record& queue, const message& original) {
  if (queue.fanout.subscribers.empty() || original.claims_total > 0) return false;
  const instant consumed = queue.discards.last_consumed;
  return consumed == no_instant || consumed + consumer_presumed_for <= original.created;
}

bool is_expected(const queue_record& queue, const message& discarded) {
  return is_set_to_drop(queue) || only_fed_subscriptions(queue, discarded);
}

void add_discards(work& w, queue_state& q, discard_reason reason, std::uint64_t count, bool expected) {
  discard_counts added;
  const discard_tally tally{count, w.now()};
  added.by_reason.at(static_cast<std::size_t>(reason)) = tally;
  if (!expected) added.unexpected = tally;
  q.discarded += added;
  if (w.version() < version_discards) return;
  q.record.discards.counts += added;
  q.changed = true;
}

void cancel_deadline(work& w, queue_state& q) {
  queue_discards& stored = q.record.discards;
  w.state().erase(key::due(stored.due, {stored.due_number}), discard_deadline_value(q.key));
  stored.due = no_instant;
  stored.due_number = 0;
}

} // namespace

void note_discard(work& w, queue_state& q, discard_reason reason, const message& discarded) {
  add_discards(w, q, reason, 1, is_expected(q.record, discarded));
}

void note_discards(work& w, queue_state& q, discard_reason reason, std::uint64_t count) {
  const bool expected = is_set_to_drop(q.record) || reason == discard_reason::subscription_deleted;
  if (count > 0) add_discards(w, q, reason, count, expected);
}

void note_consumer(work& w, queue_state& q) {
  if (q.record.fanout.subscribers.empty() || w.version() < version_discards) return;
  if (w.version() >= version_0_10) { // a cancellation sets `last_consumed` too, but is no take
    q.record.consumers.was_taken = q.record.has_consumer();
    q.record.consumers.is_known = true;
  }
  q.record.discards.last_consumed = w.now();
}

void erase_discards(queue_state& q) {
  q.discards_erased = true;
  if (q.record.discards.counts.empty()) return;
  q.record.discards.counts = {};
  q.changed = true;
}

expiry_forecast forecast_expiry(const queue_record& queue, const message& oldest) {
  const bool moves = queue.rules.dead_letter && queue.rules.dead_letter->expired;
  if (oldest.expires == no_instant || moves || is_expected(queue, oldest)) return {};
  return {oldest.ttl_start(), oldest.expires};
}

void store_discards(work& w, queue_state& q) {
  queue_discards& stored = q.record.discards;
  if (q.record.fanout.subscribers.empty()) stored.last_consumed = no_instant;
  const bool is_temporary = !stored.counts.empty() && !q.record.has_settings();
  if (is_temporary && q.before.discards.counts.empty() &&
      w.usage(q.ref.tenant).discarding_queues > discarding_queues_max)
    stored.counts = {};
  const bool needs_deadline = is_temporary && !stored.counts.empty();
  // A later discard leaves the deadline where it is. expire_discards() then finds it early.
  if (needs_deadline == (stored.due != no_instant)) return;
  if (!needs_deadline) return cancel_deadline(w, q);
  stored.due = std::max(stored.counts.total().last + discards_kept_for, w.now() + duration{1});
  stored.due_number = w.number();
  w.state().put(key::due(stored.due, {stored.due_number}), discard_deadline_value(q.key), std::nullopt);
  w.note_due(stored.due);
}

bool is_discard_deadline(std::string_view value) { return value.starts_with(discard_deadline_marker); }

std::string discard_deadline_value(std::string_view queue_key) {
  return std::string(1, discard_deadline_marker).append(queue_key.substr(1));
}

void expire_discards(work& w, std::string_view deadline_value) {
  queue_state& q = w.open(key::queue_of(std::string(1, key::queue_family).append(deadline_value.substr(1))));
  if (!w.ok()) return;
  discard_counts& counts = q.record.discards.counts;
  BURROW_ASSERT(q.record.discards.due != no_instant);
  cancel_deadline(w, q);
  if (!q.record.has_settings() && counts.total().last + discards_kept_for <= w.now()) counts = {};
  q.changed = true;
}

} // namespace burrow::queue
