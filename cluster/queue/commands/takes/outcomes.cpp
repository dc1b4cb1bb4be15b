#include "cluster/queue/commands/takes/outcomes.hpp"

#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/parts/parents.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/indexes/group_limits.hpp"
#include "cluster/queue/records/tallies.hpp"
#include "cluster/queue/types/back_off.hpp"

namespace burrow::queue {
namespace {

void report_delay(const message& item, instant now, target_result& result) {
  const bool is_delayed = item.hidden_until != no_instant;
  result.state = is_delayed ? settled_state::delayed : settled_state::visible;
  if (is_delayed) result.delay = item.hidden_until - now;
}

/// Stores the result of a live part in its tally, before its message is removed. False if the result is left out.
bool finish_part(work& txn, queue_state& queue, message& item, const settle_target& report, const defaults& account) {
  if (!item.part || !item.is_live_part()) return true;
  job_status ending = ending_of_part(txn, item, job_state::done);
  ending.result_omitted = report.result_omitted;
  if (!report.result.empty() && join_bytes(txn, queue, account, report.result.size()) != errc::ok)
    ending.result_omitted = result_omission::quota;
  const bool has_result = ending.result_omitted == result_omission::none;
  if (has_result) ending.result = report.result;
  end_part(txn, queue, *item.part, std::move(ending));
  item.part->tally = {};
  return has_result;
}

/// Ends a claim with the outcome retry, reject or release.
class claim_ending {
 public:
  claim_ending(work& txn, queue_state& queue, held& loaded, target_result& result)
      : txn_(txn)
      , queue_(queue)
      , loaded_(loaded)
      , item_(loaded.item())
      , result_(result) {}

  void release(duration delay) {
    note_released(txn_, queue_, item_);
    if (item_.claims > 0) --item_.claims;
    restart_default_ttl(delay);
    if (delay > duration{0}) item_.notes.expired_claims = 0;  // it has run, and its worker has survived
    const bool is_untried = queue_.record.fanout.is_delivery; // by the webhook sender
    if (!is_untried && !is_past_ttl() && lacks_time_for(delay)) return give_up();
    wait(delay, is_untried);
    mark_postponed(txn_, loaded_);
    save(txn_, queue_, loaded_);
  }

  void fail(const settle_target& report, bool is_last) {
    const bool rejects = report.outcome == job_outcome::reject;
    ++(rejects ? queue_.did.rejected : queue_.did.retried);
    if (item_.claimed) note_failed(txn_, queue_, item_); // otherwise it was counted when its claim expired
    if (!report.error.empty()) set_last_error(queue_, loaded_, {report.error, txn_.now(), report.stack});
    item_.notes.expired_claims = 0;
    if (is_last) {
      if (is_past_ttl()) item_.lateness = late_retry::given_up;
      return dead_letter(rejects ? dead_letter_cause::rejected : dead_letter_cause::max_claims);
    }
    const duration delay = report.after ? *report.after : back_off(queue_.record.rules, item_);
    if (report.after) restart_default_ttl(delay);
    if (lacks_time_for(delay)) return give_up();
    wait(delay);
    save(txn_, queue_, loaded_);
  }

 private:
  [[nodiscard]] bool is_past_ttl() const { return is_overrunning(item_, txn_.now()); }

  /// Whether it becomes a dead letter instead of waiting.
  [[nodiscard]] bool lacks_time_for(duration delay) const {
    return txn_.version() >= version_job_progress && (is_past_ttl() || !fits_ttl(delay, item_, txn_.now())) &&
           can_send_off(txn_, queue_, item_);
  }

  /// As for an insert, a default ttl starts after a long delay. A webhook's ttl is the limit of its retries.
  void restart_default_ttl(duration delay) {
    if (txn_.version() < version_job_progress || queue_.record.fanout.is_delivery) return;
    if (!follows_retention(item_.ttl_from) || item_.expires == no_instant || is_past_ttl()) return;
    const duration ttl = item_.ttl_end() - item_.ttl_start();
    if (!is_long_delay(delay, ttl)) return;
    const queue_rules& rules = queue_.record.rules;
    duration life = delay + ttl;
    if (rules.too_long(life)) life = std::chrono::seconds(rules.max_ttl_s.value_or(0));
    const instant end = txn_.now() + life;
    if (life <= delay || end <= item_.ttl_end()) return;
    item_.ttl_restarted = end - ttl;
    set_expiry(txn_, queue_, loaded_, end);
  }

  /// The receipt becomes stale, so a late heartbeat cannot shorten the delay.
  void wait(duration delay, bool must_run_again = false) {
    const instant now = txn_.now();
    if (txn_.version() < version_job_progress || must_run_again) {
      delay = cut_to_ttl(delay, item_, now);
    } else if (!fits_ttl(delay, item_, now) && item_.lateness != late_retry::shortened) {
      delay = cut_to_ttl(delay, item_, now);
      item_.lateness = late_retry::shortened;
    }
    item_.set_claim({});
    ++item_.revision;
    loaded_.now.changed = true;
    set_hide(txn_, queue_, loaded_, delay.count() == 0 ? no_instant : now + delay, false);
    if (item_.is_gone(now)) { // the sweep reports it
      result_.state = settled_state::deleted;
      return;
    }
    report_delay(item_, now, result_);
    if (item_.is_gone(now + delay)) result_.caveats |= caveat::expires_before_due;
  }

  void give_up() {
    item_.lateness = late_retry::given_up;
    dead_letter(dead_letter_cause::expired);
  }

  void dead_letter(dead_letter_cause why) {
    item_.set_claim({});
    result_.state = settled_state::dead;
    result_.move = release_away(txn_, queue_, loaded_, why);
  }

  work& txn_;
  queue_state& queue_;
  held& loaded_;
  message& item_;
  target_result& result_;
};

} // namespace

errc apply_outcome(work& txn, queue_state& queue, held& loaded, const settle& command, const settle_target& report,
                   target_result& result) {
  message& item = loaded.item();
  // The delay is about the group, so it applies in full even if this job is replaced, or expires sooner.
  if (report.outcome == job_outcome::release && report.after)
    hold_group(txn, queue, item.attributes.group, *report.after);
  if (is_replaced(item) && report.guard.receipt) { // the outcome is that of the previous body
    if (report.outcome == job_outcome::done || report.outcome == job_outcome::wait)
      note_finished(queue);
    else if (report.outcome != job_outcome::release)
      note_failed(txn, queue, item);
    rerun(txn, queue, loaded);
    report_delay(item, txn.now(), result);
    return errc::ok;
  }
  switch (report.outcome) {
  case job_outcome::done:
    if (item.claimed || report.guard.receipt) note_finished(queue);
    if (report.guard.receipt && !finish_part(txn, queue, item, report, command.fallback))
      result.caveats |= caveat::result_omitted;
    remove_message(txn, queue, loaded, report.guard.receipt ? removal_reason::done : removal_reason::deleted);
    result.state = settled_state::deleted;
    break;
  case job_outcome::release:
    if (!report.reason.empty()) set_release_reason(queue, loaded, report.reason);
    claim_ending(txn, queue, loaded, result).release(report.after.value_or(duration{0}));
    break;
  case job_outcome::retry: {
    const auto& rule = queue.record.rules.dead_letter;
    const bool is_last = rule && item.claims >= rule->max_claims && can_send_off(txn, queue, item);
    if (txn.ok()) claim_ending(txn, queue, loaded, result).fail(report, is_last);
    break;
  }
  case job_outcome::reject:
    if (!prepare_rejection(txn, queue, item, command)) return errc::no_dead_letter;
    claim_ending(txn, queue, loaded, result).fail(report, true);
    break;
  case job_outcome::wait:
    if (const errc problem = wait_for_parts(txn, queue, loaded, report.parts); problem != errc::ok) return problem;
    report_delay(item, txn.now(), result);
    if (item.is_gone(txn.now())) result.state = settled_state::deleted; // the sweep reports it
    break;
  }
  return errc::ok;
}

void end_hide(work& txn, queue_state& queue, held& loaded) {
  if (loaded.item().claimed) note_expired_claim(txn, queue, loaded);
  blame_missing_report(txn, queue, loaded);
  if (is_replaced(loaded.item())) return rerun(txn, queue, loaded);
  const instant claim_end = loaded.item().hidden_until, due = visible_from(queue.record, loaded.item());
  discount_abandoned_claim(txn, queue, loaded);
  if (leaves_when_released(txn, queue.record, loaded.item()))
    return static_cast<void>(send_off(txn, queue, loaded, dead_letter_cause::max_claims));
  if (is_back_off_late(queue.record, loaded.item())) {
    const bool gives_up = can_send_off(txn, queue, loaded.item());
    loaded.item().lateness = gives_up ? late_retry::given_up : late_retry::shortened;
    if (gives_up) return static_cast<void>(send_off(txn, queue, loaded, dead_letter_cause::expired));
  }
  set_hide(txn, queue, loaded, due > txn.now() ? due : no_instant, false);
  if (due > claim_end && due <= txn.now()) loaded.now.visible_since = due; // its back-off is over already
  save(txn, queue, loaded);
}

} // namespace burrow::queue
