#include "cluster/queue/commands/moves/moving.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/departure.hpp"
#include "cluster/queue/commands/moves/hold.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/subscriptions/copies.hpp"
#include "cluster/queue/commands/takes/claims.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>
#include <map>

namespace burrow::queue {

namespace {

constexpr std::size_t page_keys = 64;
/// Under an SQS rule, the next claim dead-letters a message, and only into a queue that exists (README.md).
constexpr std::uint16_t version_sqs_rules = 5;
/// One that moves under such a rule because it has expired starts its retention again, or it would expire on arrival.
constexpr std::uint16_t version_restarts_expired = 6;

bool moves_when_expired(const queue_record& q, const message& m) {
  return q.rules.dead_letter && q.rules.dead_letter->expired && may_be_dead_lettered(m);
}

bool has_sqs_rule(work& w, const queue_record& q) {
  return q.rules.dead_letter && q.rules.dead_letter->is_sqs() && w.version() >= version_sqs_rules;
}

/// Whether the rule needs a queue that does not exist on this shard. Another shard decides that on arrival.
bool lacks_target(work& w, const queue_state& q) {
  const auto& rule = q.record.rules.dead_letter;
  return has_sqs_rule(w, q.record) && rule->shard == w.shard() &&
         !w.open({q.ref.tenant, rule->queue}).record.has_settings();
}

ttl_source source_under_rule(const queue_rules& rules, const dead_letter_rule& rule, const message& m) {
  return source_of_ttl(m, retention_of(rules, std::chrono::seconds(rule.fallback_ttl_s)));
}

bool is_over_limit(work& w, const queue_state& q, const message& m) {
  const auto& rule = q.record.rules.dead_letter;
  return rule && m.claims >= rule->max_claims && may_be_dead_lettered(m) && has_sqs_rule(w, q.record) &&
         !lacks_target(w, q);
}

/// Why an expired message moves; nothing if it is dropped. One that only waited for the next claim is not lost.
std::optional<dead_letter_cause> reason_to_move(work& w, const queue_state& q, const held& h) {
  const message& m = h.item();
  const auto& rule = q.record.rules.dead_letter;
  const bool timed_out = h.now.ended || m.hidden_until <= m.expires;
  // Even if its dead-letter queue refused it earlier: that queue may exist by now.
  if (rule && timed_out && follows_retention(source_under_rule(q.record.rules, *rule, m)) && is_over_limit(w, q, m))
    return dead_letter_cause::max_claims;
  return moves_when_expired(q.record, m) ? std::optional{dead_letter_cause::expired} : std::nullopt;
}

void move_or_drop(work& w, queue_state& q, held& h) {
  const auto why = reason_to_move(w, q, h);
  if (!w.ok()) return;
  if (why)
    static_cast<void>(send_off(w, q, h, *why));
  else
    remove_message(w, q, h, removal_reason::expired);
}

// As the message arrives, whatever is yet to become of its name, its ttl and its place.
moved_message as_dead_letter(work& w, const queue_state& q, const dead_letter_rule& rule, const message& m,
                             dead_letter_cause why) {
  moved_message out;
  out.to = {q.ref.tenant, rule.queue};
  out.what = m;
  // One whose ttl ran out would be gone on arrival.
  if (rule.resets_ttl || why == dead_letter_cause::expired) {
    restart_ttl(out, std::chrono::seconds(rule.fallback_ttl_s));
  } else if (has_sqs_rule(w, q.record)) {
    out.needs_queue = true;
    out.what.ttl_from = source_under_rule(q.record.rules, rule, m);
    if (follows_retention(out.what.ttl_from)) out.ttl = std::chrono::seconds(rule.fallback_ttl_s);
    const bool restarts = m.is_gone(w.now()) && w.version() >= version_restarts_expired;
    out.keeps_ttl_start = q.record.rules.grouping() != group_mode::fifo && !restarts;
  }
  if (rule.resets_claims) out.what.claims = 0;
  const auto hops = static_cast<std::uint8_t>((m.dead_letter ? m.dead_letter->hops : 0) + 1);
  out.what.dead_letter = {
      q.ref.queue, w.shard(), m.shown_id(), why == dead_letter_cause::expired ? "expired" : "max_claims",
      m.claims,    w.now(),   hops};
  return out;
}

/// A message does not enter a queue expired, because expiring it could start another move, and so on.
instant not_yet_due(instant expires, instant now) {
  return expires == no_instant ? no_instant : std::max(expires, now + duration{1});
}

void retain_on_arrival(work& w, const queue_rules& rules, moved_message& in) {
  if (!in.ttl) return;
  message& m = in.what;
  if (!in.keeps_ttl_start) m.ttl_restarted = w.now();
  m.expires = not_yet_due(expiry_under(m, retention_of(rules, *in.ttl)), w.now());
  if (w.version() < version_retention)
    m.ttl_restarted = no_instant;
  else if (m.ttl_from != ttl_source::presumed)
    m.ttl_from = ttl_source::queue;
}

// Puts a message that has come from elsewhere at the end of the queue.
void take_in(work& w, queue_state& q, moved_message in, const body_ref& body) {
  message& m = in.what;
  m.body = body;
  m.place = {};
  m.hidden_until = in.delayed_until > w.now() ? in.delayed_until : no_instant;
  m.claim = {};
  m.claimed = m.in_ttl_order = false;
  ++m.revision;
  retain_on_arrival(w, q.record.rules, in);
  held made;
  append_moved(w, q, std::move(m), made);
  ++q.did.inserted;
}

/// Returns a message that its target refused to its queue, visible. A dead letter that has expired is dropped.
void take_back(work& w, queue_state& q, leaving_message refused) {
  message& m = refused.original;
  m.attributes = std::move(refused.moved.what.attributes);
  m.hidden_until = no_instant;
  m.claimed = false;
  // The retention may have been raised while it was away.
  if (follows_retention(m.ttl_from) && m.expires != no_instant && q.record.rules.default_ttl_s) {
    const instant retained = expiry_under(m, retention_of(q.record.rules, {}));
    if (retained == no_instant || retained > m.expires) m.expires = retained;
  }
  // Otherwise its expiry would send it to the same queue again.
  if (refused.task == 0 && m.is_gone(w.now())) return finish_removal(w, q, m, removal_reason::expired);
  m.expires = not_yet_due(m.expires, w.now());
  held made;
  put_back(w, q, std::move(m), made);
  if (!w.ok() || refused.task != 0) return;
  made.now.reprieved = true;
  save(w, q, made);
}

/// Ends a move to another shard in the queue that it started from.
void end_move(work& w, queue_state& q, const leaving_message& m, bool refused) {
  queue_record& r = q.record;
  const body_ref& body = m.moved.what.body;
  --r.moves.moving;
  r.moves.moving_bytes -= body.size;
  r.bytes -= body.size;
  r.surcharge.moving -= m.surcharge;
  q.changed = true;
  if (refused && m.original.place >= r.incarnation.purged)
    take_back(w, q, m);
  else
    w.body_gone(body);
  if (r.moves.moving == 0) r.incarnation.purged = {};
}

/// A redrive may return a message to a partition whose queue was deleted. No client reads that shard any more.
void pass_to_home(work& w, queue_state& q, moved_message item, const body_ref& body) {
  item.what.body = body;
  q.changed = true;
  static_cast<void>(depart(w, q, std::move(item), {}, q.record.partition.layout.shards.front(), {}));
}

/// One item of an `arrive`. A refusal is remembered like an arrival: a late copy must not enter a queue created since.
errc arrive_one(work& w, shard_id from, const moved_message& item, bool is_settled) {
  const body_ref body{w.index(), item.what.body.n, item.what.body.size, item.what.body.hash};
  const auto discard = [&](errc problem) {
    w.body_gone(body);
    return problem;
  };
  const std::string known = key::arrived(from, item.number);
  const auto earlier_result = is_settled ? std::optional<std::string>("") : w.state().get(known);
  if (!w.ok()) return errc::not_here;
  if (!is_name(item.to.tenant) || !is_name(item.to.queue)) return discard(errc::invalid_name);
  if (earlier_result) return discard(*earlier_result == arrival_refused ? errc::queue_not_found : errc::ok);
  if (!w.spend()) return discard(errc::busy);
  queue_state& q = w.open(item.to);
  if (!w.ok()) return errc::not_here;
  const bool refused = item.needs_queue && !q.record.has_settings();
  const bool passes = !refused && q.record.partition.is_retired();
  if (passes && !has_room(w, q.record.partition.layout.shards.front())) return discard(errc::busy);
  if (!w.ok()) return errc::not_here;
  w.state().put(known, std::string(refused ? arrival_refused : ""), std::nullopt);
  if (refused) return discard(errc::queue_not_found);
  (passes ? pass_to_home : take_in)(w, q, item, body);
  return errc::ok;
}

/// The highest number that has arrived from shard 0, which numbers restored messages.
move_number latest_restored(work& txn) {
  const auto stored = txn.state().get(key::source({0}));
  move_number settled = stored ? decode_move(*stored).value_or(move_number{0, 0}) : move_number{0, 0};
  if (settled.number > 0) --settled.number;
  const auto page = txn.state().scan({.from = key::arrived({0}, settled),
                                      .to = key::arrived({1}, {0, 0}),
                                      .order = direction::descending,
                                      .items_max = 1});
  return page.items.empty() ? settled : key::move_of(page.items.front().first);
}

// Where a queue's line goes on: true if all of it was gone through, or nothing there may move now.
bool advance_line(work& w, queue_state& q, std::size_t floor) {
  place from{};
  for (bool complete = false; !complete;) {
    const queue_number number = q.record.number;
    const auto page = w.state().scan({.from = key::line(number, from), .to = key::line(number, place_end),
                                      .order = direction::ascending, .items_max = page_keys});
    if (!w.ok()) return false;
    for (const auto& [key, none] : page.items) {
      const auto& rule = q.record.rules.dead_letter;
      if (rule && rule->shard != w.shard() && !has_room(w, rule->shard)) return w.ok();
      if (w.budget() <= floor || !w.spend()) return false;
      const place at{key::last_number(key)};
      from = {at.value + 1};
      auto h = read(w, q, at);
      if (!w.ok()) return false;
      BURROW_ASSERT(h && h->now.lined);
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
  return is_doomed(q, m) && !has_sqs_rule(w, q);
}

bool is_spent(work& w, const queue_state& q, const held& h) {
  return !h.now.reprieved && is_over_limit(w, q, h.item());
}

void restart_ttl(moved_message& m, duration fallback) {
  m.ttl = fallback;
  m.what.ttl_from = ttl_source::unknown; // the target sets it
}

bool has_room(work& w, shard_id to) {
  if (w.shard_state().moving >= limits::moves_open_max) return false;
  const pair_record& pair = w.pair(to);
  // The target remembers every number from the lowest open one on.
  return pair.open == 0 || pair.last + 1 < pair.lowest.number + limits::moves_open_max;
}

std::optional<move_key> move_on(work& w, queue_state& q, const held& h, moved_message m, shard_id to, task_id task) {
  if (to != w.shard()) {
    remove_message(w, q, h, removal_reason::moved);
    return depart(w, q, std::move(m), h.item(), to, task);
  }
  const body_ref body = h.item().body;
  queue_state& target = w.open(m.to);
  if (!w.ok()) return std::nullopt;
  remove_message(w, q, h, removal_reason::moved);
  take_in(w, target, std::move(m), body);
  return std::nullopt;
}

std::optional<move_key> send_off(work& w, queue_state& q, held& h, dead_letter_cause why) {
  const dead_letter_rule rule = *q.record.rules.dead_letter;
  // Where messages are in order, one that goes does not overtake those that wait to.
  const bool waits = q.record.rules.grouping() == group_mode::fifo && q.record.moves.lined > 0 && !h.now.lined;
  if (rule.shard != w.shard() && (waits || !has_room(w, rule.shard))) {
    if (w.ok()) wait_to_move(w, q, h);
    return move_key{rule.shard, {}};
  }
  if (!w.ok()) return std::nullopt;
  ++q.did.dead;
  return move_on(w, q, h, as_dead_letter(w, q, rule, h.item(), why), rule.shard, {});
}

void expire(work& w, queue_state& q, held& h) {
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

// ---- commands -------------------------------------------------------------------------------------------------------

arrive_reply run(work& w, const arrive& what) {
  if (what.items.empty() && what.from == shard_id{0}) return {.items = {}, .latest = latest_restored(w)};
  if (auto refused = refuse_or_end_hold(w, what)) return std::move(*refused);
  arrive_reply out;
  const std::string key = key::source(what.from);
  const auto stored = w.state().get(key);
  if (!w.ok()) return out;
  move_number below = stored ? decode_move(*stored).value_or(move_number{}) : move_number{0, 0};
  if (what.done_below > below) {
    below = what.done_below;
    w.state().put(key, encode(below), stored);
  }
  // More than ever comes with one entry, so that no number below is kept for long.
  const auto old = w.state().scan({.from = key::arrived(what.from, {}), .to = key::arrived(what.from, below),
                                   .order = direction::ascending, .items_max = 2 * limits::move_batch_messages_max});
  for (const auto& [gone, value] : old.items) w.state().erase(gone, value);
  for (const auto& item : what.items) {
    out.items.push_back(arrive_one(w, what.from, item, item.number < below));
    if (!w.ok()) return out;
  }
  return out;
}

done_reply run(work& w, const left& what) {
  done_reply out;
  pair_record& pair = w.pair(what.to);
  if (!w.ok()) return out;
  std::map<std::pair<queue_ref, std::uint64_t>, settled_moves> of_tasks;
  bool lowest_left = false;
  for (const auto& number : what.numbers) {
    const std::string key = key::leaving(what.to, number);
    const auto stored = w.state().get(key);
    if (!w.ok()) return out;
    if (!stored || !w.spend()) continue; // said twice; or it comes again
    const auto m = decode_leaving(number, *stored);
    BURROW_ASSERT(m && pair.open > 0);
    queue_state& q = w.open(m->from);
    if (!w.ok()) return out;
    w.state().erase(key, *stored);
    --pair.open;
    --w.edit_shard().moving;
    const bool refused = m->moved.needs_queue && std::ranges::find(what.refused, number) != what.refused.end();
    end_move(w, q, *m, refused);
    if (!w.ok()) return out;
    lowest_left = lowest_left || number == pair.lowest;
    out.changed = true;
    if (m->task == 0) continue;
    settled_moves& of_task = of_tasks[{m->from, m->task}];
    ++of_task.count;
    of_task.refused += refused ? 1 : 0;
  }
  if (lowest_left && pair.open > 0) {
    const auto first = w.state().scan({.from = key::leaving(what.to, {0, 0}),
                                       .to = key::leaving(what.to, {~std::uint64_t{0}, ~std::uint64_t{0}}),
                                       .order = direction::ascending, .items_max = 1});
    if (!w.ok()) return out;
    BURROW_ASSERT(!first.items.empty());
    pair.lowest = key::move_of(first.items.front().first);
  }
  for (const auto& [task, moves] : of_tasks) task_left(w, w.open(task.first), {task.second}, moves);
  if (w.ok() && out.changed && w.shard_state().lines > 0) {
    w.edit_shard().line_moves = true;
    advance_lines(w, w.budget());
  }
  return out;
}

} // namespace burrow::queue
