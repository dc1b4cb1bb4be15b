#include "cluster/queue/commands/moves/moving.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/receiving.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/takes/attempts.hpp"
#include "cluster/queue/indexes/message_iterator.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/parent_trails.hpp"
#include "cluster/queue/records/tallies.hpp"
#include "cluster/queue/types/back_off.hpp"
#include "cluster/queue/types/compat/implied_rules.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::queue {

namespace {

constexpr std::size_t page_keys = 64;
/// A message that follows the retention and has expired starts it again when it moves, or it would expire on arrival.
constexpr std::uint16_t version_restarts_expired = 6;

/// The queue's rule, or for a rejected message the one that stands in for it.
std::optional<dead_letter_rule> rule_for(const queue_record& queue, const message& item) {
  const rejection_target& target = queue.rejections;
  if (queue.rules.dead_letter || !item.rejected || target.queue.empty()) return queue.rules.dead_letter;
  return dead_letter_rule{.queue = target.queue, .shard = {target.shard}, .fallback_ttl_s = target.fallback_ttl_s};
}

bool moves_when_expired(const queue_record& q, const message& m) {
  return q.rules.dead_letter && q.rules.dead_letter->expired && may_be_dead_lettered(m);
}

/// Whether the rule needs a queue that does not exist on this shard. Another shard decides that on arrival.
bool lacks_target(work& w, const queue_state& q) {
  const auto& rule = q.record.rules.dead_letter;
  return dead_letter_behavior_of(q.record.rules, w.version()).needs_target && rule->shard == w.shard() &&
         !w.open({q.ref.tenant, rule->queue}).record.is_existing_queue();
}

ttl_source source_under_rule(const queue_rules& rules, const dead_letter_rule& rule, const message& m) {
  return source_of_ttl(m, retention_of(rules, std::chrono::seconds(rule.fallback_ttl_s)));
}

bool is_over_limit(work& w, const queue_state& q, const message& m) {
  const auto& rule = q.record.rules.dead_letter;
  return rule && m.claims >= rule->max_claims && may_be_dead_lettered(m) &&
         dead_letter_behavior_of(q.record.rules, w.version()).moves_on_next_claim && !is_replaced(m) &&
         !lacks_target(w, q);
}

/// Whether its claim ran out before its ttl did, but the sweep has come only after both.
bool is_overdue_claim(work& txn, const message& item) {
  return item.claimed && item.hidden_until < item.ttl_end() && !is_replaced(item) &&
         txn.version() >= version_job_progress;
}

/// Why an expired message moves; nothing if it is dropped. One that only waited for the next claim is not lost.
std::optional<dead_letter_cause> reason_to_move(work& w, const queue_state& q, const held& h) {
  const message& m = h.item();
  const auto& rule = q.record.rules.dead_letter;
  if (m.rejected && can_send_off(w, q, m)) return dead_letter_cause::rejected;
  if (m.lateness == late_retry::given_up && can_send_off(w, q, m)) return dead_letter_cause::expired;
  if (is_overdue_claim(w, m) && leaves_when_released(w, q.record, m)) return dead_letter_cause::max_claims;
  const bool timed_out = h.now.ended || m.hidden_until <= m.expires;
  // Even if its dead-letter queue refused it earlier: that queue may exist by now.
  if (rule && timed_out && follows_retention(source_under_rule(q.record.rules, *rule, m)) && is_over_limit(w, q, m))
    return dead_letter_cause::max_claims;
  return moves_when_expired(q.record, m) ? std::optional{dead_letter_cause::expired} : std::nullopt;
}

void move_or_drop(work& w, queue_state& q, held& h) {
  if (is_overdue_claim(w, h.item()) && is_back_off_late(q.record, h.item()) && can_send_off(w, q, h.item()))
    h.item().lateness = late_retry::given_up;
  const auto why = reason_to_move(w, q, h);
  if (!w.ok()) return;
  if (why)
    static_cast<void>(send_off(w, q, h, *why));
  else
    remove_message(w, q, h, removal_reason::expired);
}

const char* reason_of(const message& item, dead_letter_cause why) {
  if (item.rejected) return "rejected"; // also if it has waited to move since
  if (item.lateness == late_retry::given_up) return "expired";
  if (why == dead_letter_cause::max_backlog) return "max_backlog";
  return why == dead_letter_cause::expired ? "expired" : "max_claims";
}

void note_dead(work& txn, queue_state& source, const held& loaded, const std::string& target, dead_letter_cause why) {
  job_status* const ending = note_ending(txn, source, loaded.now, job_state::dead);
  if (ending == nullptr) return;
  ending->dead_queue = target;
  ending->dead_reason = reason_of(loaded.item(), why);
}

/// Tells the tally where a live part goes, before its message is removed.
void note_dead_part(work& txn, queue_state& source, message& item, const std::string& target, dead_letter_cause why) {
  if (!item.part || !item.is_live_part()) return;
  job_status ending = ending_of_part(txn, item, job_state::dead);
  ending.dead_queue = target;
  ending.dead_reason = reason_of(item, why);
  end_part(txn, source, *item.part, std::move(ending));
  item.part->tally = {};
}

/// 0 means never.
duration longer_ttl(duration one, duration other) {
  return one.count() == 0 || other.count() == 0 ? duration{0} : std::max(one, other);
}

/// The ttl of a dead letter in a queue without a default_ttl. It is no shorter than the retention of its source, or
/// than the time that the message had left there. Check txn.ok().
duration dead_letter_ttl(work& txn, const queue_state& source, const dead_letter_rule& rule, const message& item) {
  const duration fallback = std::chrono::seconds(rule.fallback_ttl_s);
  if (!rule.resets_ttl || txn.version() < version_0_5) return fallback;
  duration ttl = longer_ttl(fallback, retention_of(source.record.rules, fallback));
  if (item.expires == no_instant)
    ttl = duration{0};
  else if (item.ttl_end() > txn.now())
    ttl = longer_ttl(ttl, bounded_ttl(item.ttl_end() - txn.now(), {}));
  return ttl != fallback && has_explicit_dead_letter_ttl(settings_of(txn, source)) ? fallback : ttl;
}

// As the message arrives, whatever is yet to become of its name, its ttl and its place.
moved_message as_dead_letter(work& w, const queue_state& q, const dead_letter_rule& rule, const message& m,
                             dead_letter_cause why) {
  moved_message out;
  out.to = {q.ref.tenant, rule.queue};
  out.what = m;
  if (m.lateness == late_retry::given_up) {
    why = dead_letter_cause::expired; // also if it has waited to move since
    out.needs_queue = dead_letter_behavior_of(q.record.rules, w.version()).needs_target;
  }
  // One whose ttl ran out would be gone on arrival.
  if (rule.resets_ttl || why == dead_letter_cause::expired) {
    restart_ttl(out, dead_letter_ttl(w, q, rule, m));
  } else if (const auto behavior = dead_letter_behavior_of(q.record.rules, w.version()); behavior.follows_retention) {
    out.needs_queue = behavior.needs_target;
    out.what.ttl_from = source_under_rule(q.record.rules, rule, m);
    if (follows_retention(out.what.ttl_from)) out.ttl = std::chrono::seconds(rule.fallback_ttl_s);
    const bool restarts = m.is_gone(w.now()) && w.version() >= version_restarts_expired;
    out.keeps_ttl_start = q.record.rules.grouping() != group_mode::fifo && !restarts;
  }
  if (rule.resets_claims) out.what.claims = 0;
  const auto hops = static_cast<std::uint8_t>((m.dead_letter ? m.dead_letter->hops : 0) + 1);
  out.what.dead_letter = {q.ref.queue, w.shard(), m.shown_id(), reason_of(m, why), m.claims, w.now(), hops};
  return out;
}

/// Where the queue's rule sends this message first. Check txn.ok().
move_route route_of_dead_letter(work& txn, const queue_state& source, const message& item) {
  const dead_letter_rule rule = rule_for(source.record, item).value();
  return route_move(txn, {source.ref.tenant, rule.queue}, rule.shard, item, arrival_kind::dead_letter);
}

bool lacks_room(work& txn, const queue_state& source, shard_id to) {
  return to != txn.shard() && !has_room(txn, source.ref.tenant, to, arrival_kind::dead_letter);
}

// Where a queue's line goes on: true if all of it was gone through, or nothing there may move now.
bool advance_line(work& w, queue_state& q, std::size_t floor) {
  place from{};
  for (bool complete = false; !complete;) {
    const queue_number number = q.record.number;
    const auto page = w.state().scan({.from = key::line(number, from),
                                      .to = key::line(number, place_end),
                                      .order = direction::ascending,
                                      .items_max = page_keys});
    if (!w.ok()) return false;
    for (const auto& [key, none] : page.items) {
      const auto& rule = q.record.rules.dead_letter;
      if (rule && lacks_room(w, q, rule->shard)) return w.ok();
      if (w.budget() <= floor || !w.spend()) return false;
      const place at{key::last_number(key)};
      from = {at.value + 1};
      auto h = read(w, q, at);
      if (!w.ok()) return false;
      BURROW_ASSERT(h && h->now.lined);
      if (rule_for(q.record, h->item()) && lacks_room(w, q, route_of_dead_letter(w, q, h->item()).shard)) return w.ok();
      if (!w.ok()) return false;
      if (h->item().is_gone(w.now()))
        move_or_drop(w, q, *h);
      else if (is_doomed(q.record, h->item()) && !lacks_target(w, q))
        static_cast<void>(send_off(w, q, *h, dead_letter_cause::max_claims));
      else {
        set_hide(w, q, *h, no_instant, false);
        save(w, q, *h);
      }
      if (!w.ok()) return false;
    }
    complete = page.complete;
  }
  return true;
}

} // namespace

bool leaves_when_released(work& w, const queue_record& q, const message& m) {
  return is_doomed(q, m) && !dead_letter_behavior_of(q.rules, w.version()).moves_on_next_claim;
}

bool can_send_off(work& txn, const queue_state& queue, const message& item) {
  return rule_for(queue.record, item) && may_be_dead_lettered(item) && !lacks_target(txn, queue) && txn.ok();
}

bool prepare_rejection(work& txn, queue_state& queue, const message& item, const settle& command) {
  if (queue.record.rules.dead_letter) return can_send_off(txn, queue, item);
  if (!command.dead_letter_shard || txn.version() < version_0_10 || !may_be_dead_lettered(item)) return false;
  std::string name = default_dead_letter_queue(queue.ref.queue);
  if (name.empty()) return false;
  const auto ttl = std::chrono::duration_cast<std::chrono::seconds>(bounded_ttl({}, command.fallback.ttl));
  queue.record.rejections = {std::move(name), command.dead_letter_shard->value,
                             static_cast<std::uint32_t>(ttl.count())};
  return true;
}

bool is_back_off_late(const queue_record& queue, const message& item) {
  return item.lateness != late_retry::unknown && item.claimed && queue.rules.has_back_off() &&
         !is_doomed(queue, item) && !fits_ttl(back_off(queue.rules, item), item, item.hidden_until);
}

bool is_spent(work& w, const queue_state& q, const held& h) {
  return !h.now.reprieved && is_over_limit(w, q, h.item());
}

void restart_ttl(moved_message& m, duration fallback) {
  m.ttl = fallback;
  m.what.ttl_from = ttl_source::unknown; // the target sets it
}

std::optional<move_key> move_on(work& txn, queue_state& source, const held& loaded, moved_message moved,
                                const move_route& route, task_id task) {
  forget_attempts(moved.what);
  if (route.shard != txn.shard()) {
    remove_message(txn, source, loaded, removal_reason::moved);
    const bool may_return = moved.needs_queue || (task.value != 0 && txn.version() >= version_topics);
    const message* const original = may_return ? &loaded.item() : nullptr;
    return depart(txn, source, std::move(moved), original, route, task);
  }
  queue_state& target = txn.open(moved.to);
  if (!txn.ok()) return std::nullopt;
  remove_message(txn, source, loaded, removal_reason::moved);
  leave_trail(txn, moved, txn.shard());
  const arrival_kind kind = arrival_kind_of(moved);
  store_moved(txn, target, std::move(moved), loaded.item().body, kind);
  return std::nullopt;
}

std::optional<move_key> send_off(work& w, queue_state& q, held& h, dead_letter_cause why) {
  if (why == dead_letter_cause::rejected) h.item().rejected = true;
  const dead_letter_rule rule = rule_for(q.record, h.item()).value();
  set_outlives_ttl(w, q, h, false);
  // Where messages are in order, one that goes does not overtake those that wait to.
  const bool waits = q.record.rules.grouping() == group_mode::fifo && q.record.moves.lined > 0 && !h.now.lined;
  const move_route route = route_of_dead_letter(w, q, h.item());
  if (route.shard != w.shard() && (waits || lacks_room(w, q, route.shard))) {
    if (h.item().is_gone(w.now())) note_dead(w, q, h, rule.queue, why); // no lookup finds it while it waits
    if (w.ok()) wait_to_move(w, q, h);
    return move_key{route.shard, {}};
  }
  if (!w.ok()) return std::nullopt;
  moved_message moved = as_dead_letter(w, q, rule, h.item(), why);
  if (!w.ok()) return std::nullopt;
  ++q.did.dead;
  note_dead(w, q, h, rule.queue, why);
  note_dead_part(w, q, h.item(), rule.queue, why);
  return move_on(w, q, h, std::move(moved), route, {});
}

bool try_send_off(work& txn, queue_state& queue, held& loaded, dead_letter_cause why) {
  // Only expired and doomed messages stay in line.
  if (lacks_room(txn, queue, route_of_dead_letter(txn, queue, loaded.item()).shard)) return false;
  if (txn.ok()) static_cast<void>(send_off(txn, queue, loaded, why));
  return true;
}

drain_result dead_letter_all(work& txn, queue_state& queue, std::size_t floor) {
  message_iterator oldest(txn, queue, {.match_hidden = true, .page = page_keys}, expire);
  while (queue.exists() && txn.ok()) {
    if (txn.budget() <= floor) return drain_result::out_of_budget;
    auto next = oldest.next();
    if (queue.record.moves.lined > 0) return drain_result::no_room;
    if (!next) return queue.exists() ? drain_result::out_of_budget : drain_result::empty;
    const place at = next->item().place;
    if (!try_send_off(txn, queue, *next, dead_letter_cause::expired)) return drain_result::no_room;
    if (txn.ok()) advance_first(queue, at);
  }
  return drain_result::empty;
}

void expire(work& w, queue_state& q, held& h) {
  if (h.item().claimed && !h.now.lined) ++q.did.failed;
  if (!h.now.lined && is_overdue_claim(w, h.item())) blame_expired_claim(w, q, h);
  if (!h.now.ended) move_or_drop(w, q, h);
}

void advance_lines(work& w, std::size_t messages_max) {
  if (!w.shard_state().line_moves || !w.ok()) return;
  const std::size_t floor = w.budget() - std::min(w.budget(), messages_max);
  const std::string end = key::family_end(key::line_family);
  const std::string first = key::line_of(w.shard_state().turn);
  // Once around, from the queue whose turn it is.
  std::string from = first, to = end;
  bool keeps_turn = false; // forward_backlog() passes it on
  for (bool around = false;;) {
    const auto page = w.state().scan({.from = from, .to = to, .order = direction::ascending, .items_max = page_keys});
    if (!w.ok()) return;
    for (const auto& [key, name] : page.items) {
      from = key + '\0';
      queue_state& q = w.open(key::queue_of(std::string(1, key::queue_family) + name));
      if (!w.ok()) return;
      // Looking costs one, or a million lines that cannot move would be without a bound.
      const bool may = w.budget() > floor && w.spend();
      const bool forwards = may && q.record.fanout.target;
      keeps_turn = keeps_turn || forwards;
      const bool done = may && (forwards ? forward_backlog : advance_line)(w, q, floor);
      if (!w.ok()) return;
      if (!done) {
        if (!forwards) w.edit_shard().turn = {key::last_number(key)};
        return;
      }
    }
    if (!page.complete) continue;
    if (around) break;
    around = true;
    to = first;
    from = std::string(1, key::line_family);
  }
  w.edit_shard().line_moves = false;
  if (!keeps_turn) w.edit_shard().turn = {};
}

} // namespace burrow::queue
