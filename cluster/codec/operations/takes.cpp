// Takes, and the commands that change or end a claim.
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/machine_limits.hpp"

namespace burrow::codec {
namespace {

template <class Message>
void write_targets(Message& out, const std::vector<queue::target>& in) {
  for (const auto& one : in) {
    const auto& [id, guard, progress, running, parts] = one;
    auto& target = *out.add_targets();
    target.set_id(id);
    if (!is_plain(guard)) write(*target.mutable_guard(), guard);
    if (!progress.empty()) target.set_progress(progress);
    if (parts) write(*target.mutable_parts(), *parts);
    if (running) target.set_running_ms(ms(*running));
  }
}

template <class Target>
std::optional<duration> read_running_time(reader& r, const Target& in) {
  return in.has_running_ms() ? std::optional(r.time(in.running_ms())) : std::nullopt;
}

template <class Message>
std::vector<queue::target> read_targets(reader& r, const Message& in) {
  std::vector<queue::target> out;
  for (const auto& t : in.targets()) {
    out.push_back({t.id(), read(t.guard()), t.progress(), read_running_time(r, t)});
    if (t.has_parts()) out.back().parts = read(r, t.parts());
  }
  return out;
}

template <class Fields>
void write_moves(Fields& out, const std::vector<queue::move_key>& in) {
  for (const auto& key : in) {
    const auto& [to, number] = key;
    auto& move = *out.Add();
    move.set_target(to.value);
    write(*move.mutable_number(), number);
  }
}

template <class Fields>
std::vector<queue::move_key> read_moves(reader& r, const Fields& in) {
  std::vector<queue::move_key> out;
  bounded(r, in.size(), limits::entry_messages_max);
  for (const auto& move : in) out.push_back({{r.narrow<std::uint16_t>(move.target())}, read(move.number())});
  return out;
}

} // namespace

void write(proto::query& out, const queue::look& in) {
  const auto& [match_hidden, idempotency_key] = in;
  out.mutable_look()->set_match_hidden(match_hidden);
  out.mutable_look()->set_idempotency_key(idempotency_key);
}

queue::look read(reader& r, const proto::look& in) {
  return {in.match_hidden(), read_name(r, in.idempotency_key(), limits::idempotency_key_bytes_max)};
}

void write(proto::answer& out, const queue::look_answer& in) {
  const auto& [maybe, queue_exists, next_visible, remembered, has_former_keys, rate_wait, allowed] = in;
  stays_local(rate_wait, allowed); // for the leader's own waiters
  auto& encoded = *out.mutable_look();
  encoded.set_maybe(maybe);
  encoded.set_queue_exists(queue_exists);
  encoded.set_next_visible_ms(next_visible.ms);
  encoded.set_remembered(remembered);
  encoded.set_has_former_keys(has_former_keys);
}

queue::look_answer read(const proto::look_answer& in) {
  return {in.maybe(), in.queue_exists(), {in.next_visible_ms()}, in.remembered(), in.has_former_keys()};
}

void write(proto::command& out, const queue::take& in) {
  const auto& [action, limit, bytes_max, ttl, hide, match_hidden, order, from, below, only, idempotency_key,
               request_hash, fallback, bounds, step, attempt, named, grace, batching, outlives_ttl, returns_nothing,
               worker, omits_receipts] = in;
  auto& encoded = *out.mutable_take();
  encoded.set_action(static_cast<std::uint32_t>(action));
  encoded.set_limit(limit);
  encoded.set_bytes_max(bytes_max);
  if (ttl) encoded.set_ttl_ms(ms(*ttl));
  if (hide) encoded.set_hide_ms(ms(*hide));
  encoded.set_match_hidden(match_hidden);
  encoded.set_order(static_cast<std::uint32_t>(order));
  if (from != queue::position{}) write(*encoded.mutable_from(), from);
  if (below) encoded.set_below(below->value);
  for (const auto p : only) encoded.add_only(p.value);
  if (!idempotency_key.empty()) encoded.set_idempotency_key(idempotency_key);
  if (request_hash != hash128{}) write(*encoded.mutable_request_hash(), request_hash);
  if (fallback != queue::defaults{}) write(*encoded.mutable_fallback(), fallback);
  if (bounds != queue::dedupe_bounds{}) write(*encoded.mutable_bounds(), bounds);
  encoded.set_step(step);
  encoded.set_attempt(attempt);
  encoded.set_named(named);
  encoded.set_batching(static_cast<std::uint32_t>(batching));
  encoded.set_outlives_ttl(outlives_ttl);
  encoded.set_returns_nothing(returns_nothing);
  encoded.set_omits_receipts(omits_receipts);
  if (!worker.empty()) encoded.set_worker(worker);
  encoded.set_grace_ms(ms(grace));
}

queue::take read(reader& r, const proto::take& in) {
  queue::take out;
  out.action = static_cast<queue::take_action>(r.narrow<std::uint8_t>(in.action()));
  out.limit = in.limit();
  out.bytes_max = in.bytes_max();
  if (in.has_ttl_ms()) out.ttl = r.time(in.ttl_ms());
  if (in.has_hide_ms()) out.hide = r.time(in.hide_ms());
  out.match_hidden = in.match_hidden();
  out.order = static_cast<queue::take_order>(r.narrow<std::uint8_t>(in.order()));
  out.from = read(r, in.from());
  if (in.has_below()) out.below = place{in.below()};
  for (const auto p : in.only()) out.only.push_back({p});
  out.idempotency_key = in.idempotency_key();
  out.request_hash = read(in.request_hash());
  out.fallback = read(r, in.fallback());
  out.bounds = read(r, in.bounds());
  out.step = in.step();
  out.attempt = in.attempt();
  out.named = in.named();
  out.batching = r.one_of(in.batching(), queue::group_batching::by_group);
  out.outlives_ttl = in.outlives_ttl();
  out.returns_nothing = in.returns_nothing();
  out.omits_receipts = in.omits_receipts();
  out.worker = in.worker();
  out.grace = r.time(in.grace_ms());
  return out;
}

void write(proto::reply& out, const queue::take_reply& in) {
  const auto& [items, count, last, more, next_place, lifo, by_priority, last_priority, queue_exists, visible_left,
               replayed, first_count, problem, now, moves, groups, rate_wait, max_claims, keep_finished_s] = in;
  stays_local(rate_wait); // for the leader's own timers
  auto& encoded = *out.mutable_take();
  for (const auto& item : items) write(*encoded.add_items(), item);
  encoded.set_count(count);
  encoded.set_last(last.value);
  encoded.set_more(more);
  encoded.set_next_place(next_place.value);
  encoded.set_lifo(lifo);
  encoded.set_by_priority(by_priority);
  encoded.set_last_priority(last_priority);
  encoded.set_queue_exists(queue_exists);
  encoded.set_visible_left(visible_left);
  encoded.set_replayed(replayed);
  encoded.set_first_count(first_count);
  encoded.set_groups(static_cast<std::uint32_t>(groups));
  if (max_claims) encoded.set_max_claims(*max_claims);
  encoded.set_keep_finished_s(keep_finished_s);
  encoded.set_problem(write_code(problem));
  encoded.set_now_ms(now.ms);
  write_moves(*encoded.mutable_moves(), moves);
}

queue::take_reply read(reader& r, const proto::take_reply& in) {
  queue::take_reply out;
  bounded(r, in.items_size(), limits::entry_messages_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  out.count = in.count();
  out.last = {in.last()};
  out.more = in.more();
  out.next_place = {in.next_place()};
  out.lifo = in.lifo();
  out.by_priority = in.by_priority();
  out.last_priority = r.narrow<std::uint8_t>(in.last_priority());
  out.queue_exists = in.queue_exists();
  out.visible_left = in.visible_left();
  out.replayed = in.replayed();
  out.first_count = in.first_count();
  out.groups = r.one_of(in.groups(), queue::group_mode::fifo);
  if (in.has_max_claims()) out.max_claims = r.narrow<std::uint16_t>(in.max_claims());
  out.keep_finished_s = in.keep_finished_s();
  out.problem = read_code(r, in.problem());
  out.now = {in.now_ms()};
  out.moves = read_moves(r, in.moves());
  return out;
}

void write(proto::command& out, const queue::renew& in) {
  const auto& [claim, hide, grace] = in;
  auto& encoded = *out.mutable_renew();
  encoded.set_claim(claim.value);
  encoded.set_hide_ms(ms(hide));
  encoded.set_grace_ms(ms(grace));
}

queue::renew read(reader& r, const proto::renew& in) {
  return {{in.claim()}, r.time(in.hide_ms()), r.time(in.grace_ms())};
}

void write(proto::command& out, const queue::change& in) {
  const auto& [targets, ttl, hide, due, runs_now] = in;
  auto& encoded = *out.mutable_change();
  write_targets(encoded, targets);
  if (ttl) encoded.set_ttl_ms(ms(*ttl));
  if (hide) encoded.set_hide_ms(ms(*hide));
  if (due) encoded.set_due_ms(due->ms);
  encoded.set_runs_now(runs_now);
}

queue::change read(reader& r, const proto::change& in) {
  queue::change out;
  out.targets = read_targets(r, in);
  if (in.has_ttl_ms()) out.ttl = r.time(in.ttl_ms());
  if (in.has_hide_ms()) out.hide = r.time(in.hide_ms());
  if (in.has_due_ms()) out.due = instant{in.due_ms()};
  out.runs_now = in.runs_now();
  return out;
}

void write(proto::command& out, const queue::remove& in) {
  const auto& [targets, gives_up, is_purge] = in;
  write_targets(*out.mutable_remove(), targets);
  out.mutable_remove()->set_gives_up(gives_up);
  out.mutable_remove()->set_is_purge(is_purge);
}

queue::remove read(reader& r, const proto::remove& in) { return {read_targets(r, in), in.gives_up(), in.is_purge()}; }

void write(proto::command& out, const queue::settle& in) {
  const auto& [targets, fallback, dead_letter_shard] = in;
  auto& encoded = *out.mutable_settle();
  if (dead_letter_shard) encoded.set_dead_letter_shard(dead_letter_shard->value);
  if (in.has_results() || dead_letter_shard) write(*encoded.mutable_fallback(), fallback); // no other one uses it
  for (const auto& one : targets) {
    const auto& [id, guard, outcome, after, error_text, result_text, result_omitted, stack, reason, running, parts] =
        one;
    auto& target = *encoded.add_targets();
    target.set_id(id);
    write(*target.mutable_guard(), guard);
    target.set_outcome(static_cast<std::uint32_t>(outcome));
    if (after) target.set_after_ms(ms(*after));
    if (!error_text.empty()) target.set_error(error_text);
    if (!result_text.empty()) target.set_result(result_text);
    target.set_result_omitted(static_cast<std::uint32_t>(result_omitted));
    if (!stack.empty()) target.set_stack(stack);
    if (!reason.empty()) target.set_reason(reason);
    if (parts != queue::parts_key{}) write(*target.mutable_parts(), parts);
    if (running) target.set_running_ms(ms(*running));
  }
}

queue::settle read(reader& r, const proto::settle& in) {
  queue::settle out;
  for (const auto& one : in.targets()) {
    const auto after = one.has_after_ms() ? std::optional(r.time(one.after_ms())) : std::nullopt;
    out.targets.push_back({one.id(), read(one.guard()), r.one_of(one.outcome(), queue::job_outcome::wait), after,
                           one.error(), one.result(), r.one_of(one.result_omitted(), queue::result_omission::invalid),
                           one.stack(), one.reason(), read_running_time(r, one), read(one.parts())});
  }
  if (in.has_dead_letter_shard()) out.dead_letter_shard = shard_id{r.narrow<std::uint16_t>(in.dead_letter_shard())};
  if (out.has_results() || out.dead_letter_shard) out.fallback = read(r, in.fallback());
  return out;
}

void write(proto::reply& out, const queue::targets_reply& in) {
  const auto& [items, queue_exists, visible_left, now, moves] = in;
  auto& encoded = *out.mutable_targets();
  for (const auto& one : items) {
    const auto& [problem, item, state, delay, move, caveats] = one;
    stays_local(move); // the leader has waited for it
    auto& added = *encoded.add_items();
    added.set_problem(write_code(problem));
    if (item) write(*added.mutable_item(), *item);
    added.set_state(static_cast<std::uint32_t>(state));
    added.set_delay_ms(ms(delay));
    added.set_caveats(caveats);
  }
  encoded.set_queue_exists(queue_exists);
  encoded.set_visible_left(visible_left);
  encoded.set_now_ms(now.ms);
  write_moves(*encoded.mutable_moves(), moves);
}

queue::targets_reply read(reader& r, const proto::targets_reply& in) {
  queue::targets_reply out;
  bounded(r, in.items_size(), limits::entry_messages_max);
  for (const auto& item : in.items()) {
    auto& one = out.items.emplace_back();
    one.problem = read_code(r, item.problem());
    if (item.has_item()) one.item = read(r, item.item());
    one.state = r.one_of(item.state(), queue::settled_state::dead);
    one.delay = r.time(item.delay_ms());
    one.caveats = static_cast<std::uint8_t>(item.caveats());
  }
  out.queue_exists = in.queue_exists();
  out.visible_left = in.visible_left();
  out.now = {in.now_ms()};
  out.moves = read_moves(r, in.moves());
  return out;
}

void write(proto::command& out, const queue::unclaim& in) { write(*out.mutable_unclaim(), in); }

void write(proto::unclaim& out, const queue::unclaim& in) {
  const auto& [claim, places, idempotency_key, step] = in;
  out.set_claim(claim.value);
  for (const auto p : places) out.add_places(p.value);
  if (!idempotency_key.empty()) out.set_idempotency_key(idempotency_key);
  out.set_step(step);
}

queue::unclaim read(const proto::unclaim& in) {
  queue::unclaim out{claim_id{in.claim()}, {}, in.idempotency_key(), in.step()};
  for (const auto p : in.places()) out.places.push_back({p});
  return out;
}

void write(proto::command& out, const queue::retry_jobs& in) {
  const auto& [group] = in;
  out.mutable_retry_jobs()->set_group(group);
}

} // namespace burrow::codec
