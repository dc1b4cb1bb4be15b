#include "cluster/queue/commands/takes/outcomes.hpp"

#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/types/back_off.hpp"

namespace burrow::queue {
namespace {

void report_delay(const message& item, instant now, target_result& result) {
  const bool is_delayed = item.hidden_until != no_instant;
  result.state = is_delayed ? settled_state::delayed : settled_state::visible;
  if (is_delayed) result.delay = item.hidden_until - now;
}

/// The receipt becomes stale, so a late heartbeat cannot shorten the delay.
void end_claim_with_delay(work& txn, queue_state& queue, held& loaded, duration requested, target_result& result) {
  message& item = loaded.item();
  const duration delay = cut_to_ttl(requested, item, txn.now());
  item.claim = {};
  ++item.revision;
  loaded.now.changed = true;
  set_hide(txn, queue, loaded, delay.count() == 0 ? no_instant : txn.now() + delay, false);
  save(txn, queue, loaded);
  report_delay(item, txn.now(), result);
}

void report_failure(work& txn, queue_state& queue, held& loaded, const settle_target& report, bool is_last,
                    target_result& result) {
  const bool rejects = report.outcome == job_outcome::reject;
  ++(rejects ? queue.did.rejected : queue.did.retried);
  if (!report.error.empty()) set_last_error(queue, loaded, {report.error, txn.now()});
  if (!is_last) {
    const duration delay = report.after ? *report.after : back_off(queue.record.rules, loaded.item());
    return end_claim_with_delay(txn, queue, loaded, delay, result);
  }
  loaded.item().claim = {};
  result.state = settled_state::dead;
  result.move = release_away(txn, queue, loaded, rejects ? dead_letter_cause::rejected : dead_letter_cause::max_claims);
}

} // namespace

errc apply_outcome(work& txn, queue_state& queue, held& loaded, const settle_target& report, target_result& result) {
  message& item = loaded.item();
  if (is_replaced(item)) { // the outcome is that of the previous body
    rerun(txn, queue, loaded);
    report_delay(item, txn.now(), result);
    return errc::ok;
  }
  switch (report.outcome) {
  case job_outcome::done:
    remove_message(txn, queue, loaded, removal_reason::deleted);
    result.state = settled_state::deleted;
    break;
  case job_outcome::release:
    if (item.claims > 0) --item.claims;
    end_claim_with_delay(txn, queue, loaded, report.after.value_or(duration{0}), result);
    break;
  case job_outcome::retry: {
    const auto& rule = queue.record.rules.dead_letter;
    const bool is_last = rule && item.claims >= rule->max_claims && can_send_off(txn, queue, item);
    if (txn.ok()) report_failure(txn, queue, loaded, report, is_last, result);
    break;
  }
  case job_outcome::reject:
    if (!can_send_off(txn, queue, item)) return errc::no_dead_letter;
    report_failure(txn, queue, loaded, report, true, result);
    break;
  }
  return errc::ok;
}

void end_hide(work& txn, queue_state& queue, held& loaded) {
  if (is_replaced(loaded.item())) return rerun(txn, queue, loaded);
  const instant claim_end = loaded.item().hidden_until, due = visible_from(queue.record, loaded.item());
  discount_abandoned_claim(txn, queue, loaded);
  if (leaves_when_released(txn, queue.record, loaded.item()))
    return static_cast<void>(send_off(txn, queue, loaded, dead_letter_cause::max_claims));
  set_hide(txn, queue, loaded, due > txn.now() ? due : no_instant, false);
  if (due > claim_end && due <= txn.now()) loaded.now.visible_since = due; // its back-off is over already
  save(txn, queue, loaded);
}

} // namespace burrow::queue
