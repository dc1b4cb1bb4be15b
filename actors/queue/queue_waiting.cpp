// Requests that are held until something matches (native.md section 6): the longest-waiting taker is served first, one
// new message wakes one taker and every reader, and whoever has gone is passed over.
#include "actors/queue/queue_shell.hpp"

#include <algorithm>
#include <iterator>

namespace burrow {
namespace {

/// While something hidden becomes visible later, the queue is looked at again at least so often, and never more often.
constexpr duration look_every_max{1000}, look_every_min{10};

/// Whether it may match what no take can have now: hidden ones, those that say something else now, or, in a list, those
/// that wait behind others of their group.
bool looks_further(const operation& what) {
  if (const auto* const take = std::get_if<queue::take>(&what.what)) return take->match_hidden;
  if (const auto* const watch = std::get_if<queue::look>(&what.what)) return watch->match_hidden;
  return std::holds_alternative<queue::list_messages>(what.what);
}

/// Whether it is held for long polls that wait at a dispatcher, and are counted there.
bool is_held_for_dispatcher(const operation& what) {
  return what.layout_revision != 0 || std::holds_alternative<queue::look>(what.what);
}

} // namespace

budget_share queue_shell::waiter_share() {
  auto& budget = o_.common->budget;
  budget_share out{budget, &tenant_budget::waiters, budget->waiters_max};
  if (!out.held() && o_.common->metrics) o_.common->metrics->refused(refusal::too_many_waiters);
  return out;
}

bool queue_shell::take_slot(key k) {
  auto& seat = at(k).what->waiter_slot;
  if (seat && !seat->held()) *seat = waiter_share();
  return !seat || seat->held();
}

void queue_shell::count_held(const operation& what, int change) {
  const auto& metrics = o_.common->metrics;
  held_ += static_cast<std::size_t>(change);
  if (is_held_for_dispatcher(what)) {
    if (metrics) metrics->held(held_kind::watch, change);
    return;
  }
  waiters_ += static_cast<std::size_t>(change);
  if (metrics) metrics->held(held_kind::long_poll, change);
}

/// Nothing matched: the request is held, in the place that its arrival gives it.
void queue_shell::hold(key k) {
  auto& r = at(k);
  if (client_gone(r)) return finish(k, errc::timed_out);
  if (stopping_ || r.deadline <= now()) return finish(k, empty_result(*r.what, queue_exists_));
  if (!r.waiter) {
    const bool has_share = r.what->waiter_slot || is_held_for_dispatcher(*r.what);
    r.share = has_share ? budget_share{} : waiter_share();
    if (!has_share && !r.share.held()) return finish(k, errc::too_many_waiters);
    r.waiter = true;
    count_held(*r.what, 1);
  }
  r.stage = request_stage::waiting;
  r.retry_until = duration{0};
  end_key(r); // who waits is not running
  r.further = false;
  r.list_cursor.reset();
  r.empty_steps = 0;
  r.counted = r.found = r.step = 0;
  r.below.reset();
  r.lifo.reset();
  next_deadline_ = std::min(next_deadline_, r.deadline);
  if (std::holds_alternative<queue::look>(r.what->what)) return static_cast<void>(watches_.insert(k));
  const bool taker = std::holds_alternative<queue::take>(r.what->what);
  (taker ? takers_ : readers_).insert(k);
  if (const auto& id = r.what->retry_id; id.again) resent_.emplace(id.gateway, id.number, k);
  // A notice that overtook the answer is not lost.
  if (r.notices_seen == notices_) return;
  if (taker) wake_takers(1);
  else wake_readers();
}

/// A take was proposed and found nothing: besides being held, somebody has to learn when a hide ends.
void queue_shell::empty_handed(key k) {
  hold(k);
  if (anyone_waits() && !look_at_) own_look();
}

void queue_shell::ensure_watch() {
  if (watching_ || replica_lost_) return;
  watching_ = true;
  send_watch();
}

void queue_shell::on_takeable(std::uint64_t count) {
  ++notices_;
  if (count > 0) {
    wake_readers_before_takers();
    wake_takers(count);
    if (partitioned_) note_takeable(true, notices_);
  } else {
    wake_those_who_look_further();
  }
  if (requests_.size() == lookups_.size() && watching_) {
    watching_ = false;
    send_watch();
  }
}

/// Serves as many takers as `count` messages can satisfy, the longest-waiting first.
void queue_shell::wake_takers(std::uint64_t count) {
  wakes_ += count;
  if (!woken_readers_.empty() && !takers_.empty()) return; // flush() calls again
  for (auto next = takers_.begin(); wakes_ > 0 && next != takers_.end() && !replica_lost_;) {
    const auto k = *next;
    auto& r = at(k);
    // It repeats a request that is on its way: it goes on when that one is answered.
    if (running_.contains(key_of(*r.what))) {
      ++next;
      continue;
    }
    next = takers_.erase(next);
    if (client_gone(r)) {
      finish(k, errc::timed_out);
      continue;
    }
    const auto limit = std::get<queue::take>(r.what->what).limit;
    wakes_ -= std::min<std::uint64_t>(wakes_, std::max<std::uint32_t>(limit, 1));
    propose(k);
  }
  wakes_ = 0;
}

void queue_shell::claim_arriving() {
  const auto count = std::exchange(arriving_, 0);
  if (count == 0 || takers_.empty() || !readers_.empty() || !woken_readers_.empty() || replica_lost_) return;
  if (left_alone_ > 0) return static_cast<void>(--left_alone_);
  claiming_arriving_ = true;
  wake_takers(count);
  claiming_arriving_ = false;
}

/// Of the same key and held, too: the answer is there now. One at a time, since each is running until it is answered.
void queue_shell::wake_same_key(const std::string& idempotency_key) {
  if (replica_lost_ || running_.contains(idempotency_key)) return;
  const auto same = std::ranges::find_if(takers_, [&](key k) { return key_of(*at(k).what) == idempotency_key; });
  if (same == takers_.end()) return;
  const auto k = *same;
  takers_.erase(same);
  propose(k);
}

void queue_shell::wake_resent(const queue::request_id& id) {
  std::vector<key> copies;
  const auto end = resent_.lower_bound({id.gateway, id.number + 1, 0});
  for (auto copy = resent_.lower_bound({id.gateway, id.number, 0}); copy != end; ++copy)
    copies.push_back(std::get<2>(*copy));
  for (const key k : copies)
    if (!replica_lost_ && takers_.erase(k) == 1) propose(k);
}

void queue_shell::forget_resent(key k) {
  if (resent_.empty()) return;
  const auto& id = at(k).what->retry_id;
  resent_.erase({id.gateway, id.number, k});
}

/// The log tells a repeat from the first request, but can answer it only when that one is applied: so it is told to
/// come again. Forgotten with this actor, and no harm done: what counts is in the log.
bool queue_shell::begin_key(key k) {
  auto& r = at(k);
  const auto [running, added] = running_.try_emplace(key_of(*r.what), k);
  // Copies of one operation are told apart from others by the log, and are no business of their client's.
  if (!added && is_same_operation(*at(running->second).what, *r.what)) return true;
  if (!added && running->second != k) {
    if (o_.common->metrics) o_.common->metrics->deduped(dedupe::running);
    finish(k, errc::idempotency_in_progress);
    return false;
  }
  r.keyed = true;
  return true;
}

void queue_shell::end_key(queue_request& r) {
  if (std::exchange(r.keyed, false)) running_.erase(key_of(*r.what));
}

void queue_shell::wake_readers() {
  if (replica_lost_) return;
  for (const auto k : std::exchange(readers_, {})) {
    at(k).notices_seen = notices_;
    ask(k, *query_of(at(k)));
  }
}

/// A read waits for a quorum, so a claim that was sent with it could be applied first, and hide the message.
void queue_shell::wake_readers_before_takers() {
  // Takers that are already deferred wait for no further read. A reader that never matches would starve them.
  if (wakes_ == 0 && !replica_lost_) woken_readers_.insert(readers_.begin(), readers_.end());
  wake_readers();
}

/// Before a take that is not next in line. It would get their message, and hide it from the readers anyway.
void queue_shell::release_deferred_takers() {
  if (wakes_ == 0) return;
  woken_readers_.clear();
  wake_takers(0);
}

/// Few do, so all of them are asked to try.
void queue_shell::wake_those_who_look_further() {
  if (replica_lost_) return;
  if (wakes_ > 0 && std::ranges::any_of(takers_, [&](key k) { return looks_further(*at(k).what); }))
    release_deferred_takers();
  for (auto* const held : {&takers_, &readers_, &watches_}) {
    std::vector<key> woken;
    std::ranges::copy_if(*held, std::back_inserter(woken), [&](key k) {
      return looks_further(*at(k).what) && !running_.contains(key_of(*at(k).what));
    });
    for (const auto k : woken) {
      held->erase(k);
      at(k).notices_seen = notices_;
      if (held != &takers_)
        ask(k, *query_of(at(k)));
      else propose(k);
    }
  }
}

void queue_shell::own_look() {
  if (looking_ || replica_lost_) return;
  looking_ = true;
  own_look_notices_ = notices_;
  outgoing_.questions.push_back({{0}, {o_.queue, queue::look{}, queue::any_revision}, false});
  flush_later();
}

void queue_shell::on_look(key k, const queue::look_answer& a) {
  queue_exists_ = a.queue_exists;
  if (k == 0) {
    // Something that no notice spoke of, or that those who wait do not match: not asked about all the time. Without
    // it and without a time, nothing is hidden, and a notice will come.
    if (a.maybe) look_again_at(no_instant);
    plan_look(a);
    if (partitioned_) note_takeable(a.maybe, own_look_notices_);
    if (!a.maybe) return;
    // If a rate allows messages, they are not new to readers, and any lateness of the takers would lower the rate.
    if (a.allowed > 0) {
      wake_readers();
    } else {
      wake_readers_before_takers();
    }
    wake_takers(std::max<std::uint64_t>(a.allowed, 1));
    return;
  }
  if (std::holds_alternative<queue::look>(at(k).what->what)) return on_look_request(k, a);
  if (a.maybe) return propose(k);
  auto& r = at(k);
  if (!can_wait(*r.what)) return finish(k, empty_result(*r.what, a.queue_exists));
  hold(k);
  plan_look(a);
}

void queue_shell::plan_look(const queue::look_answer& seen) {
  if (seen.rate_wait.count() > 0) return look_after(seen.rate_wait);
  if (seen.next_visible != no_instant) look_again_at(seen.next_visible);
}

/// With a burst of 1, any lateness lowers the rate. So this uses a timer of its own, which the ticker does not round.
void queue_shell::look_after(duration wait) {
  const duration pause = std::min(wait, look_every_max), due = now() + pause;
  if (look_at_ && *look_at_ <= due) return;
  look_at_ = due;
  self_->delayed_send(self_, pause, tick_atom_v);
}

/// The shard's time and this node's wall clock may differ a little: a look that comes too early sets the next.
void queue_shell::look_again_at(instant next_visible) {
  auto in = look_every_max;
  if (next_visible != no_instant)
    in = std::clamp(next_visible - o_.common->clock().wall + duration{1}, look_every_min, look_every_max);
  look_at_ = now() + in;
}

void queue_shell::withdraw_one(const withdraw& m) {
  if (lookups_.wake_request({m.from.id(), m.number})) return flush_later();
  for (auto* held : {&takers_, &readers_, &watches_}) {
    const auto found = std::ranges::find_if(*held, [&](key k) {
      return at(k).number == m.number && at(k).from == m.from;
    });
    if (found == held->end()) continue;
    count_held(*at(*found).what, -1);
    forget_resent(*found);
    requests_.erase(*found);
    held->erase(found);
    return;
  }
}

/// A take or list that is with the replica goes on, but is not held again.
void queue_shell::on_end_wait(const end_wait& m) {
  const auto is_named = [&](key k) { return at(k).number == m.number && at(k).from == m.from; };
  // A dispatcher ends its requests in order of arrival, so a held one is near the front of its set.
  for (auto* held : {&takers_, &readers_}) {
    const auto found = std::ranges::find_if(*held, is_named);
    if (found == held->end()) continue;
    const key k = *found;
    held->erase(found);
    finish(k, empty_result(*at(k).what, queue_exists_));
    return flush_later();
  }
  const auto running = std::ranges::find_if(requests_, [&](const auto& entry) { return is_named(entry.first); });
  if (running != requests_.end()) running->second.deadline = duration::min(); // 0 would mean "not set"
}

/// Where the shard leads now they are served within what is left of their time.
void queue_shell::hand_back() {
  if (!o_.common->led_by) return;
  for (auto* held : {&takers_, &readers_, &watches_})
    for (const auto k : std::exchange(*held, {})) finish(k, errc::not_leader);
}

/// Whoever is held is answered as if its time were up.
void queue_shell::stop() {
  stopping_ = true;
  lookups_.wake_all();
  for (auto* held : {&takers_, &readers_, &watches_})
    for (const auto k : std::exchange(*held, {})) finish(k, empty_result(*at(k).what, queue_exists_));
  flush();
}

void queue_shell::expire_waiters(duration at_now) {
  next_deadline_ = duration::max();
  for (auto* held : {&takers_, &readers_, &watches_}) {
    for (auto i = held->begin(); i != held->end();) {
      auto& r = at(*i);
      if (r.deadline > at_now) {
        next_deadline_ = std::min(next_deadline_, r.deadline);
        ++i;
        continue;
      }
      finish(*i, empty_result(*r.what, queue_exists_));
      i = held->erase(i);
    }
  }
}

} // namespace burrow
