#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/commands/retries/claim_keys.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/subscriptions/originals.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/takes/taking.hpp"
#include "cluster/queue/indexes/groups.hpp"
#include "cluster/queue/types/shares.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {

namespace {

// Everything that was visible between the walk's start and `covered` has been taken, so the fresh part begins beyond.
// It holds the lowest priority only, so what higher ones did does not count.
void shrink_fresh(const work& w, queue_record& r, const walk_request& range, place covered, bool finished) {
  const bool bounded = !range.by_priority || range.priority == 0;
  const place from = bounded ? range.from : place{}, to = std::min(bounded ? range.to : place_end, range.below);
  if (range.lifo ? to < r.tail : from > r.head) return;
  const bool whole = from <= r.head && to >= r.tail;
  const bool beyond = range.lifo ? covered.value != 0 && covered < r.head : covered >= r.tail;
  if (whole && (finished || beyond)) {
    // Nothing fresh is left. What is not visible now gets a ready key when it is; later inserts are fresh again.
    r.head = w.next_place();
    r.tail = place_end;
  } else if (covered.value != 0 && covered >= r.head && covered < r.tail) {
    if (range.lifo) r.tail = covered;
    else r.head = {covered.value + 1};
  }
}

// Scans once ended too soon (cluster/storage/rocks/README.md), and takes moved on past messages that nobody
// had been given. A walk from end to end that finds nothing, where the queue has something visible, has met such a gap.
// Then all may be fresh again, which have no ready keys.
bool brings_back_what_was_passed(taking& t, const walk_request& range) {
  const queue_record& r = t.q.record;
  const bool whole = range.from == place{} && range.to == place_end && range.below == place_end;
  if (t.w.version() < version_passes_hidden || !whole || range.match_hidden || r.visible == 0) return false;
  if (r.has_groups()) return false; // there such keys say more
  if (r.head == place{} && r.tail == place_end) return false;
  if (reset_fresh_part(t.w, t.q)) return true;
  t.out.more = true; // the next take goes on with it
  return false;
}

void take_in_order(taking& t, walk_request range) {
  const std::size_t limit = std::clamp<std::size_t>(t.what.limit, 1, limits::entry_messages_max);
  range.page = limit + 1;
  walk messages(t.w, t.q, range);
  t.out.items.reserve(std::min<std::size_t>(limit, t.q.record.messages()));
  place covered, last;
  std::uint8_t last_priority = 0;
  bool finished = false, refused = false;
  while (t.out.count < limit && !refused && !finished) {
    if (!range.match_hidden && !t.has_room(nullptr)) break;
    auto h = messages.next();
    if (!t.w.ok()) return;
    if (!h || t.must_wait(h->item().attributes.group) || t.discard(*h)) {
      if (!t.w.ok()) return;
      finished = !h && !messages.stopped();
      covered = messages.last_lowest();
      last = messages.last();
      last_priority = messages.last_priority();
    } else if (!t.fits(h->item()) || !t.has_room(&h->item())) {
      refused = true;
      t.out.more = t.has_room(&h->item());
    } else {
      covered = messages.last_lowest();
      last = messages.last();
      last_priority = messages.last_priority();
      t.act(*h);
      if (!t.w.ok()) return;
    }
    if (messages.stopped()) break;
  }
  t.out.last = last;
  t.out.last_priority = last_priority;
  if (messages.stopped()) t.out.more = true;
  else if (t.out.count == limit) t.out.more = messages.more();
  if (!t.w.ok()) return;
  if (!t.claims && t.what.action != take_action::remove) return;
  if (finished && t.out.count == 0 && brings_back_what_was_passed(t, range)) return take_in_order(t, range);
  if (!t.w.ok()) return;
  const place head = t.q.record.head, tail = t.q.record.tail;
  shrink_fresh(t.w, t.q.record, range, covered, finished);
  // Or whoever finds nothing within the work bound leaves the same way to whoever comes next.
  if (t.w.version() >= version_passes_hidden)
    t.q.passed = t.q.passed || t.q.record.head != head || t.q.record.tail != tail;
}

// The places that the leader's readers have found; each is checked again.
void take_only(taking& t, const walk_request& range) {
  for (const place at : t.what.only) {
    if (t.out.count >= t.what.limit || !t.w.spend()) {
      t.out.more = true;
      return;
    }
    // The cursor must not pass the rest. With match_hidden, a later message may be claimed, and need no room.
    if (!range.match_hidden && !t.has_room(nullptr) && t.w.version() >= version_0_10) return;
    auto h = t.q.exists() ? read(t.w, t.q, at) : std::nullopt;
    if (!t.w.ok()) return;
    bool matches = h && covers(range, h->item()) && !h->item().is_gone(t.w.now()) &&
                   (t.what.match_hidden || shows(t.q.record, h->item(), t.w.now())) && t.has_room(&h->item()) &&
                   (!t.is_from_line() || may_be_taken(t.w, t.q, h->item())) && !t.must_wait(h->item().attributes.group);
    if (matches && t.discard(*h)) matches = false;
    if (!t.w.ok()) return;
    if (matches && !t.fits(h->item())) {
      t.out.more = true;
      return;
    }
    t.out.last = at;
    t.out.last_priority = h ? h->item().attributes.priority : 0;
    if (!matches) continue;
    t.act(*h);
    if (!t.w.ok()) return;
  }
}

bool goes_by_priority(work& txn, const queue_record& queue, const position& from) {
  if (txn.version() < version_0_10) return queue.by_priority();
  // A cursor has only a place for each partition, also for one that holds a raised message.
  if (queue.rules.partitions) return false;
  // Such a queue goes by priority only while it holds a raised one, so a reader continues in the order of its cursor.
  const bool has_changing_order = queue.rules.priority_max() == 0 && queue.rules.grouping() == group_mode::none;
  return from.after && from.lifo && has_changing_order ? from.priority.has_value() : queue.by_priority();
}

} // namespace

void update_as_seen(const queue_record& q, message& m, instant now) {
  if (m.overrun_from != no_instant) m.expires = not_yet_due(std::exchange(m.overrun_from, no_instant), now);
  if (m.hidden_until == no_instant || m.hidden_until > now) return;
  if (is_doomed(q, m)) {
    m.hidden_until = now + duration{1};
    return;
  }
  const instant due = visible_from(q, m);
  if (is_replaced(m)) reset_claims(m);
  m.hidden_until = due > now ? due : no_instant;
  m.claimed = false;
}

message as_seen(const queue_record& q, message&& m, instant now) {
  update_as_seen(q, m, now);
  return std::move(m);
}

void note_what_is_left(take_reply& out, const queue_record& queue, instant now) {
  out.groups = queue.rules.grouping();
  out.keep_finished_s = queue.rules.keep_finished_s.value_or(0);
  const auto& rule = queue.rules.dead_letter;
  if (!out.items.empty()) out.max_claims = rule ? rule->max_claims : std::uint16_t{0};
  if (queue.rules.has_rate() && queue.takeable() > 0) out.rate_wait = rate_wait(queue, now);
  if (queue.group_timers.has_waiting() && queue.takeable() == 0)
    out.rate_wait = std::max(queue.group_timers.next_return(now) - now, duration{0});
  out.visible_left = queue.takeable() > 0 && out.rate_wait.count() == 0;
}

place_range range_of(work& w, queue_state& q, const position& at, bool lifo) {
  std::optional<place> start = at.after;
  std::uint8_t priority = at.priority.value_or(0);
  if (!start && !at.marker.empty()) {
    if (const auto h = find(w, q, at.marker)) {
      start = h->item().place;
      priority = h->item().attributes.priority;
    }
  }
  if (!start) return {{}, place_end};
  if (lifo) return {{}, *start, priority};
  return {*start == place_end ? place_end : place{start->value + 1}, place_end, priority};
}

taking_order order_of(work& w, const queue_record& q, take_action what, take_order asked, const position& from) {
  taking_order out;
  out.lifo = asked == take_order::queue_default ? q.rules.lifo.value_or(false) : asked == take_order::lifo;
  out.by_priority = goes_by_priority(w, q, from);
  // A change of attributes is no taking, so a pause lets it pass.
  if (what != take_action::change && q.rules.pause_take.value_or(false)) out.problem = errc::queue_paused;
  else if (what != take_action::change && q.rules.is_topic())
    out.problem = errc::is_topic;
  else if (from.after && from.lifo && (*from.lifo != out.lifo || from.priority.has_value() != out.by_priority))
    out.problem = errc::invalid_cursor;
  return out;
}

namespace {

// The reply waits for the moves that it lists. A claim that delivers something waits only to keep a fifo group in order
// for its next claim. One that does not is repeated afterwards, so it gets what a dead-letter queue has refused.
void settle_diverted(take_reply& out, bool keeps_order) {
  if (out.count > 0 && !keeps_order) out.moves.clear();
  if (out.count > 0 || out.moves.empty()) return;
  out.more = true;
  out.last = {};
}

constexpr std::uint16_t version_refuses_marker = 6;

// A take from a line begins at the front, so it would delete the messages that the client wants to skip. The marker
// or cursor of an earlier deletion names a message that is gone, and skips nothing.
bool would_delete_skipped(const taking& t) {
  const position& from = t.what.from;
  if (t.what.action != take_action::remove || !t.is_from_line() || t.is_rest() || !t.what.only.empty()) return false;
  if (!t.q.exists() || t.w.version() < version_refuses_marker) return false;
  if (!from.after) return !from.marker.empty() && find(t.w, t.q, from.marker).has_value();
  const auto h = read(t.w, t.q, *from.after);
  if (!h || h->item().is_gone(t.w.now())) return false;
  // A partition gets a marker as a place without a direction. A deletion's cursor can name a hidden message it passed.
  return !from.lifo || h->item().is_visible(t.w.now());
}

// A worker that could get at what is held back would break the order of its group.
bool breaks_group_order(const queue_record& queue, const take& what, bool lifo) {
  const group_mode mode = queue.rules.grouping();
  return mode != group_mode::none && (lifo || (what.match_hidden && mode == group_mode::fifo)) && is_claim(what);
}

/// Unlike a purge, it gives its messages to a client.
bool is_by_consumer(const take& what) {
  return is_claim(what) || (what.action == take_action::remove && !what.match_hidden && !what.returns_nothing);
}

/// Whether a hide or the wait of a group may have ended, and is not processed yet.
bool has_due_returns(const queue_state& queue, instant now) {
  const instant due = earlier(queue.record.group_due, queue.record.group_timers.next_return(now));
  return queue.exists() && due != no_instant && due <= now;
}

/// It keeps the order of the step before. In another order, its position would skip messages.
bool is_later_step(work& txn, const take& what) {
  return what.from.after && what.below && !what.from.lifo && txn.version() >= version_0_10;
}

take_reply take_now(work& w, queue_state& q, const take& what) {
  take_reply out;
  out.now = w.now();
  out.next_place = w.next_place();
  out.queue_exists = q.exists();
  const taking_order order = order_of(w, q.record, what.action, what.order, what.from);
  out.lifo = order.lifo;
  out.by_priority = is_later_step(w, what) ? what.from.priority.has_value() : order.by_priority;
  out.problem = order.problem;
  if (out.problem == errc::ok && what.ttl && q.record.rules.too_long(*what.ttl)) out.problem = errc::ttl_too_long;
  if (out.problem == errc::ok && breaks_group_order(q.record, what, out.lifo)) out.problem = errc::invalid_parameter;
  if (out.problem != errc::ok) return out;
  // Half of the bound at most, so that a take gets on however much is due.
  // If more is due, the take returns what it knows to be visible. No message is delivered wrongly or twice, but older
  // ones that are just becoming visible may be skipped until the next entry.
  if (q.exists()) work_off(w, q, w.budget() / 2);
  if (!w.ok()) return out;

  taking t{.w = w, .q = q, .what = what, .out = out};
  t.claims = is_claim(what);
  if (q.record.rules.has_rate() && counts_towards_rate(what)) t.allowed = rate_allowance(q.record, w.now());
  t.obeys_group_limits =
      (q.record.rules.has_group_rate() || q.record.group_timers.has_waiting()) && counts_towards_rate(what);
  t.named = is_named_claim(w, what);
  if (t.named && q.record.takeable() > 0 && !has_room_for_name(w, q, what.bounds)) {
    out.problem = errc::dedupe_full;
    return out;
  }
  if (would_delete_skipped(t)) {
    out.problem = errc::invalid_parameter;
    return out;
  }
  const auto [from, to, priority] = range_of(w, q, what.from, out.lifo);
  if (!w.ok()) return out;
  const bool from_line = t.is_from_line();
  const walk_request range{.match_hidden = what.match_hidden,
                           .lifo = out.lifo,
                           .by_priority = out.by_priority,
                           .priority = priority,
                           .from = from_line ? place{} : from,
                           .to = to,
                           .below = what.below.value_or(place_end)};
  if (!what.only.empty()) take_only(t, range);
  else if (q.exists() && from_line && (!t.is_rest() || t.obeys_group_limits)) // only the line omits groups that wait
    take_in_line(t);
  else if (q.exists()) take_in_order(t, range);
  // Its share did not reach the messages whose hide has run out. The next step starts at the same position.
  if (out.count == 0 && !out.more && has_due_returns(q, w.now()) && what.only.empty() &&
      w.version() >= version_shares) {
    out.more = true;
    out.last = {};
  }
  if (t.allowed != no_rate_limit) spend_rate(q.record, out.count, w.now());
  if (t.claims) settle_diverted(out, t.awaits_move);
  if (t.named && !out.items.empty() && w.ok()) name_claim(w, q, out.items, bounded_hide(what.hide, {}));
  if (is_by_consumer(what) && out.count > 0 && w.ok()) note_take(w, q);
  out.queue_exists = q.exists();
  note_what_is_left(out, q.record, w.now());
  return out;
}

remembered_claim to_remember(const take_reply& made) {
  remembered_claim x;
  x.claim = made.items.empty() ? claim_id{} : made.items.front().claim;
  x.places.reserve(made.items.size());
  for (const auto& m : made.items) x.places.push_back(m.place);
  x.last = made.last;
  x.next_place = made.next_place;
  x.more = made.more;
  x.lifo = made.lifo;
  x.by_priority = made.by_priority;
  x.last_priority = made.last_priority;
  return x;
}

} // namespace

take_reply run(work& w, queue_state& q, const take& what) {
  if (what.idempotency_key.empty() || !is_claim(what)) return take_now(w, q, what);
  take_reply out;
  out.now = w.now();
  auto key = recall(w, q, what.idempotency_key, what.step);
  if (!w.ok()) return out;
  if (key.is_repeat && what.attempt) {
    if (auto again = hold_again(w, q, key, bounded_hide(what.hide, {}))) return *again;
    if (!w.ok()) return out;
    forget(w, q, key);
    key = recall(w, q, what.idempotency_key, what.step);
  }
  if (key.is_repeat) {
    if (key.record->request == what.request_hash && std::holds_alternative<remembered_claim>(key.record->answer))
      return repeat_of(w, q, key);
    out.problem = errc::idempotency_key_reused;
    return out;
  }
  // Never for stored bytes: who takes makes room.
  out.problem = reserve(w, q, key, what.bounds, nullptr);
  if (out.problem != errc::ok) return out;
  if (key.window.count() > 0 && w.version() >= version_short_claim_keys)
    key.window = claim_key_window(what, w.memory(q).keys, key.window);
  out = take_now(w, q, what);
  if (!w.ok()) return out;
  // What found nothing may find something next time. A later step that found nothing was the end of a call, though.
  if (out.problem == errc::ok && (out.count > 0 || what.step > 0))
    remember(w, q, key, what.request_hash, to_remember(out));
  else release(w, q, key);
  return out;
}

} // namespace burrow::queue
