#include "cluster/queue/commands/arrivals/caveats.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/parts/parents.hpp"
#include "cluster/queue/commands/reschedule.hpp"
#include "cluster/queue/commands/retries/deduplication.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/size_limits.hpp"
#include "cluster/queue/commands/subscriptions/delayed_copies.hpp"
#include "cluster/queue/commands/subscriptions/upkeep.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/commands/takes/named_claims.hpp"
#include "cluster/queue/commands/takes/outcomes.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/indexes/group_limits.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/rate_limit.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"
#include "cluster/queue/types/retention.hpp"

namespace burrow::queue {

namespace {

template <class Target>
std::optional<held> locate(work& w, queue_state& q, const Target& t) {
  // A receipt knows the place, which saves the look-up of the name. The single return saves a move of the message.
  auto h = q.exists() && t.guard.receipt_place ? read(w, q, *t.guard.receipt_place) : std::nullopt;
  const bool is_target = h && !h->item().is_gone(w.now()) && (t.id.empty() || h->item().shown_id() == t.id);
  if (!is_target) h = t.id.empty() || !w.ok() ? std::nullopt : find(w, q, t.id);
  return h;
}

/// A purge ignores require_receipt.
bool is_purge(const remove& command) { return command.is_purge; }
bool is_purge(const auto& /*command*/) { return false; }

bool is_about_claim(work&, const target&) { return false; }
/// A batch of ~ack can mix outcomes with plain deletions.
bool is_about_claim(work& txn, const settle_target& report) {
  return report.outcome != job_outcome::done || txn.version() < version_job_progress;
}

// `refused` is what stands against all of them, whoever they are. `act` may refuse a message, if it changes nothing.
template <class Command, class Act>
targets_reply each(work& w, queue_state& q, const Command& command, errc refused, Act act) {
  targets_reply out;
  out.now = w.now();
  out.queue_exists = q.exists();
  out.items.reserve(command.targets.size());
  for (const auto& t : command.targets) {
    target_result& result = out.items.emplace_back();
    if (!w.spend()) {
      result.problem = errc::busy;
      continue;
    }
    auto h = locate(w, q, t);
    if (!w.ok()) return out;
    result.problem = check(t.guard, h ? &h->item() : nullptr);
    if (h && result.problem == errc::receipt_stale && t.guard.accepts_earlier_claim &&
        is_claim_of_body(t.guard, h->now))
      result.problem = errc::ok;
    if (result.problem == errc::ok && !h) result.problem = errc::message_not_found;
    const bool is_held = h && h->item().claimed && h->item().hidden_until > w.now();
    if (result.problem == errc::ok && t.guard.held && !is_held) result.problem = errc::receipt_stale;
    const bool needs_receipt =
        is_about_claim(w, t) || (q.record.rules.require_receipt.value_or(false) && !is_purge(command));
    if (result.problem == errc::ok && !t.guard.receipt && needs_receipt) result.problem = errc::receipt_required;
    if (result.problem == errc::ok) result.problem = refused;
    if (result.problem != errc::ok) continue;
    delayed_copies copies;
    const instant due = h->item().hidden_until;
    result.problem = copies.find(w, q, h->item()) ? act(*h, t, out) : errc::busy;
    if (!w.ok()) return out;
    if (result.problem != errc::ok) continue;
    if constexpr (!std::same_as<Command, change>)
      copies.cancel(w); // nothing else can be done to a message that was never claimed
    else if (h->item().hidden_until != due)
      copies.reschedule(w, h->item());
    if (!w.ok()) return out;
    if (copies.has_others()) result.caveats |= caveat::copies_remain;
    update_as_seen(q.record, result.item.emplace(std::move(h->item())), w.now());
  }
  out.visible_left = can_take_now(q.record, w.now());
  return out;
}

/// A worker chooses its ttl for the body that it claimed, so it must not shorten the life of a waiting replacement.
bool would_shorten_replacement(const message& item, const target& one, const ttl_choice& ttl, instant now) {
  if (!is_replaced(item) || !one.guard.receipt || !ttl || ttl->count() == 0) return false;
  return item.expires == no_instant || item.ttl_end() > now + bounded_ttl(ttl, {});
}

/// The worker of a replaced body still has a valid receipt, but its progress is not that of the job.
bool accepts_progress(const queue_record& queue, const message& job, const target& report) {
  const bool is_kept = queue.rules.keeps_endings() || job.is_live_part();
  return !report.progress.empty() && report.guard.receipt && is_kept && !is_replaced(job);
}

/// A worker reports no final time if keep_finished was off at its claim, but it may have reported the start.
std::optional<duration> running_time_of(const message& job, std::optional<duration> reported, instant now) {
  const auto& holder = job.notes.holder;
  return reported || !holder || holder->started == no_instant ? reported : now - holder->started;
}

removal_reason reason_to_remove(const remove& command, const target& one) {
  if (command.gives_up) return removal_reason::given_up;
  return one.guard.receipt && !command.is_purge ? removal_reason::done : removal_reason::deleted;
}

} // namespace

targets_reply run(work& w, queue_state& q, const change& what) {
  const bool too_long = what.ttl && q.record.rules.too_long(*what.ttl);
  return each(w, q, what, too_long ? errc::ttl_too_long : errc::ok,
              [&](held& h, const target& one, targets_reply& out) {
                if (one.parts) return one.guard.receipt ? plan_parts(w, q, h, *one.parts) : errc::receipt_required;
                if (what.due) return reschedule(w, q, h, *what.due, what.ttl);
                if (what.runs_now) return run_now(w, q, h, what.ttl);
                if (one.guard.receipt && what.hide) note_heartbeat(h.item(), one.running, w.now());
                if (accepts_progress(q.record, h.item(), one)) {
                  set_progress(q, h, one.progress);
                  if (!what.ttl && !what.hide) save(w, q, h);
                }
                const auto ttl = would_shorten_replacement(h.item(), one, what.ttl, w.now()) ? ttl_choice{} : what.ttl;
                if (const auto move = change_attributes(w, q, h, ttl, what.hide)) out.moves.push_back(*move);
                if (expires_while_delayed(h.item(), w.now())) out.items.back().caveats |= caveat::expires_before_due;
                return errc::ok;
              });
}

targets_reply run(work& w, queue_state& q, const remove& what) {
  return each(w, q, what, errc::ok, [&](held& h, const target& one, targets_reply&) {
    const bool ends_attempt = !what.is_purge && (h.item().claimed || one.guard.receipt);
    if (ends_attempt && what.gives_up)
      note_failed(w, q, h.item());
    else if (ends_attempt)
      note_finished(q);
    // A receipt acknowledges only the body that was claimed.
    if (is_replaced(h.item()) && one.guard.receipt) {
      rerun(w, q, h);
      return errc::ok;
    }
    const removal_reason reason = reason_to_remove(what, one);
    const auto running = running_time_of(h.item(), one.running, w.now());
    remove_message(w, q, h, reason);
    if (reason == removal_reason::done) add_running_time(q, running);
    return errc::ok;
  });
}

targets_reply run(work& txn, queue_state& queue, const settle& command) {
  return each(txn, queue, command, errc::ok, [&](held& loaded, const settle_target& one, targets_reply& out) {
    target_result& result = out.items.back();
    const auto running = running_time_of(loaded.item(), one.running, txn.now());
    const errc problem = apply_outcome(txn, queue, loaded, command, one, result);
    const bool is_done =
        one.outcome == job_outcome::done && one.guard.receipt && result.state == settled_state::deleted;
    if (is_done) add_running_time(queue, running);
    if (is_done && one.has_result() && !add_result(txn, queue, one, command.fallback))
      result.caveats |= caveat::result_omitted;
    if (!result.move) return problem;
    out.moves.push_back(*result.move);
    // The result depends on the move only if the other shard can refuse it.
    if (!dead_letter_behavior_of(queue.record.rules, txn.version()).needs_target) result.move.reset();
    return problem;
  });
}

done_reply run(work& txn, queue_state& queue, const retry_jobs& command) {
  if (!command.group.empty()) {
    if (!retry_group(txn, queue, command.group)) return {.problem = errc::busy, .changed = false, .value = {}};
    return {.problem = errc::ok, .changed = end_group_hold(txn, queue, command.group), .value = {}};
  }
  const delivery_health health = queue.record.fanout.health;
  if (queue.exists()) retry_backlog(txn, queue);
  end_group_holds(txn, queue);
  if (health.is_gone) queue.record.fanout.health = health; // it explains the pause, which stays
  return {};
}

bool is_spared(work& w, const queue_state& q, const purge& what) {
  return what.unless_configured && q.record.has_settings() && w.version() >= version_existence;
}

purge_reply run(work& w, queue_state& q, const purge& what) {
  if (what.overflow) return {drop_overflow(w, q, *what.overflow)};
  if (is_spared(w, q, what)) return {};
  if (what.forget_ids) forget_ids(w, q);
  // So that what is only logically gone is not counted, within bounds.
  if (q.exists()) work_off(w, q, w.budget() / 2);
  if (!w.ok()) return {};
  return {empty_queue(w, q)};
}

done_reply run(work& w, queue_state& q, const unclaim& what) {
  const std::uint64_t claimed = q.record.claimed;
  if (!may_undo(w, q, what)) return {};
  for (const place at : what.places) {
    if (!q.exists() || !w.spend()) break;
    undo(w, q, what.claim, at);
    if (!w.ok()) break;
  }
  if (w.ok() && q.record.claimed != claimed) forget_named_claim(w, q, what.claim);
  return {.problem = errc::ok, .changed = q.record.claimed != claimed, .value = {}};
}

} // namespace burrow::queue
