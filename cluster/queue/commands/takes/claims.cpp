#include "cluster/queue/commands/takes/claims.hpp"

#include "cluster/queue/commands/parts/parents.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"

#include <algorithm>

namespace burrow::queue {

bool is_claim(const take& what) { return what.action == take_action::claim && bounded_hide(what.hide, {}).count() > 0; }

bool counts_towards_rate(const take& what) {
  return what.action == take_action::remove ? !what.match_hidden : is_claim(what);
}

namespace {

/// Called before an unclaimed message gets a new delay. Its ttl starts after that delay if it is long, or if the ttl
/// has not started yet.
void reschedule_ttl(work& w, queue_state& q, held& h, duration delay) {
  message& m = h.item();
  if (m.claimed || !follows_retention(m.ttl_from) || w.version() < version_ttl_after_delay) return;
  const instant start = m.ttl_start(), due = w.now() + delay;
  const duration ttl = m.expires == no_instant ? duration{0} : m.expires - start;
  // The time that it has waited already counts as part of the delay.
  const bool is_long = delay > limits::short_delay_max && is_long_delay(due - start, ttl);
  if (!is_long && start <= w.now()) return;
  m.ttl_restarted = due;
  if (m.expires != no_instant) set_expiry(w, q, h, due + ttl);
}

} // namespace

void rerun(work& txn, queue_state& queue, held& loaded) {
  message& item = loaded.item();
  const instant due = item.rerun_at;
  reset_claims(item);
  ++item.revision;
  loaded.now.changed = false;
  set_hide(txn, queue, loaded, due > txn.now() ? due : no_instant, false);
  save(txn, queue, loaded);
}

std::optional<move_key> release_away(work& w, queue_state& q, held& h, dead_letter_cause why) {
  ++h.item().revision;
  h.now.changed = true;
  auto move = send_off(w, q, h, why);
  h.item().set_claim({});
  h.item().hidden_until = no_instant;
  h.item().claimed = false;
  return move;
}

errc check(const condition& guard, const message* m) {
  const bool has_match = guard.if_match_any || !guard.if_match.empty();
  if (m == nullptr) {
    if (guard.receipt) return errc::message_not_found;
    return has_match ? errc::etag_mismatch : errc::ok;
  }
  if (guard.if_none_match) return errc::already_exists;
  if (guard.receipt && (*guard.receipt != m->claim || m->claim.value == 0)) return errc::receipt_stale;
  if (guard.receipt_claims && *guard.receipt_claims != m->claims) return errc::receipt_stale;
  if (guard.receipt_place && *guard.receipt_place != m->place) return errc::receipt_stale;
  const auto& wanted = guard.if_match;
  if (!wanted.empty() && std::find(wanted.begin(), wanted.end(), m->version()) == wanted.end())
    return errc::etag_mismatch;
  return errc::ok;
}

void mark_postponed(work& txn, held& loaded) {
  message& item = loaded.item();
  item.postponed =
      item.claims > 0 && !item.claimed && item.hidden_until != no_instant && txn.version() >= version_job_progress;
}

bool is_claim_of_body(const condition& guard, const stored_message& stored) {
  constexpr unsigned index_shift = 16; // from a claim to the log index that drew it
  if (!guard.receipt || guard.receipt_place != stored.item.place || stored.item.claims_total == 0) return false;
  // The index of the body reveals a replacement from before version_job_progress.
  return guard.receipt->value >= stored.first_valid_claim.value &&
         guard.receipt->value >> index_shift >= stored.item.body.index.value;
}

void set_own_ttl(work& w, queue_state& q, held& h, duration ttl) {
  const duration left = bounded_ttl(ttl, {});
  set_expiry(w, q, h, left.count() == 0 ? no_instant : w.now() + left);
  if (w.version() >= version_retention) h.item().ttl_from = ttl_source::own;
}

void discount_abandoned_claim(work& w, const queue_state& q, held& h) {
  const auto& fanout = q.record.fanout;
  message& m = h.item();
  if (!fanout.is_delivery || fanout.target || w.version() < version_counts_failures) return;
  if (!m.claimed || h.now.changed || m.claims == 0) return;
  --m.claims;
  h.now.changed = true; // a late unclaim must not take it off again
}

void grant(work& w, queue_state& q, held& h, claim_id claim, duration hide, const std::string& worker) {
  discount_abandoned_claim(w, q, h);
  message& m = h.item();
  if (m.parent) blame_missing_report(w, q, h);
  if (m.claimed && m.hidden_until <= w.now()) note_expired_claim(w, q, h); // no sweep has ended it
  if (is_replaced(m)) reset_claims(m);                                     // this is the first claim of the new body
  if (w.version() >= version_job_progress) {
    // Only a claim that has run out, or is taken over, leaves its number behind.
    if (m.claim.value != 0 && m.notes.expired_claims < UINT8_MAX) ++m.notes.expired_claims;
    if (q.record.rules.has_back_off() && m.lateness == late_retry::unknown) m.lateness = late_retry::none;
  }
  if (!m.notes.release_reason.empty()) set_release_reason(q, h, {});
  m.set_claim(claim);
  if (!worker.empty() && w.version() >= version_0_9) m.notes.holder = claim_holder{worker, w.now(), w.now()};
  if (m.first_claimed == no_instant && w.version() >= version_first_claim) m.first_claimed = w.now();
  ++m.claims;
  ++m.claims_total;
  ++q.did.claimed;
  ++m.revision;
  h.now.changed = h.now.reprieved = false;
  set_hide(w, q, h, w.now() + hide, true);
}

void note_heartbeat(message& item, std::optional<duration> running, instant now) {
  if (!item.notes.holder) return;
  item.notes.holder->heard = now;
  if (running) item.notes.holder->started = std::max(item.notes.holder->claimed, now - *running);
}

std::optional<move_key> change_attributes(work& w, queue_state& q, held& h, const ttl_choice& ttl,
                                          std::optional<duration> hide) {
  if (!ttl && !hide) return std::nullopt;
  message& m = h.item();
  if (ttl) set_own_ttl(w, q, h, *ttl);
  if (hide) {
    const duration left = bounded_hide(hide, {});
    if (left.count() == 0 && m.claimed) note_abandoned(w, q, m);
    if (left.count() == 0 && is_replaced(m)) {
      rerun(w, q, h);
      return std::nullopt;
    }
    if (left.count() == 0 && !is_overrunning(m, w.now()) && leaves_when_released(w, q.record, m)) {
      m.set_claim({w.number()}); // its receipt is stale, also while it waits to move
      return release_away(w, q, h, dead_letter_cause::max_claims);
    }
    if (left.count() == 0) m.set_claim({});
    reschedule_ttl(w, q, h, left);
    set_hide(w, q, h, left.count() == 0 ? no_instant : w.now() + left, m.claim.value != 0);
    mark_postponed(w, h);
  }
  ++m.revision;
  h.now.changed = true;
  save(w, q, h);
  return std::nullopt;
}

void undo(work& w, queue_state& q, claim_id claim, place at) {
  auto h = read(w, q, at);
  if (!h) return;
  message& m = h->item();
  if (m.claim != claim || claim.value == 0 || h->now.changed || m.claims == 0 || m.is_gone(w.now())) return;
  if (is_replaced(m)) return rerun(w, q, *h);
  m.set_claim({});
  --m.claims;
  --m.claims_total;
  if (m.claims == 0 && !m.dead_letter) m.first_claimed = no_instant;
  ++m.revision;
  set_hide(w, q, *h, no_instant, false);
  save(w, q, *h);
}

} // namespace burrow::queue
