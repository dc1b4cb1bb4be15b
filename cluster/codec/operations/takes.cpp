// Takes, and the commands that change or end a claim.
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/machine_limits.hpp"

namespace burrow::codec {
namespace {

template <class Message>
void write_targets(Message& out, const std::vector<queue::target>& in) {
  for (const auto& t : in) {
    auto& target = *out.add_targets();
    target.set_id(t.id);
    if (!is_plain(t.guard)) write(*target.mutable_guard(), t.guard);
  }
}

template <class Message>
std::vector<queue::target> read_targets(const Message& in) {
  std::vector<queue::target> out;
  for (const auto& t : in.targets()) out.push_back({t.id(), read(t.guard())});
  return out;
}

template <class Fields>
void write_moves(Fields& out, const std::vector<queue::move_key>& in) {
  for (const auto& key : in) {
    auto& move = *out.Add();
    move.set_target(key.to.value);
    write(*move.mutable_number(), key.number);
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
  out.mutable_look()->set_match_hidden(in.match_hidden);
  out.mutable_look()->set_idempotency_key(in.idempotency_key);
}

void write(proto::answer& out, const queue::look_answer& in) {
  auto& m = *out.mutable_look();
  m.set_maybe(in.maybe);
  m.set_queue_exists(in.queue_exists);
  m.set_next_visible_ms(in.next_visible.ms);
  m.set_remembered(in.remembered);
  m.set_has_former_keys(in.has_former_keys);
}

void write(proto::command& out, const queue::take& in) {
  auto& c = *out.mutable_take();
  c.set_action(static_cast<std::uint32_t>(in.action));
  c.set_limit(in.limit);
  c.set_bytes_max(in.bytes_max);
  if (in.ttl) c.set_ttl_ms(ms(*in.ttl));
  if (in.hide) c.set_hide_ms(ms(*in.hide));
  c.set_match_hidden(in.match_hidden);
  c.set_order(static_cast<std::uint32_t>(in.order));
  if (in.from != queue::position{}) write(*c.mutable_from(), in.from);
  if (in.below) c.set_below(in.below->value);
  for (const auto p : in.only) c.add_only(p.value);
  if (!in.idempotency_key.empty()) c.set_idempotency_key(in.idempotency_key);
  if (in.request_hash != hash128{}) write(*c.mutable_request_hash(), in.request_hash);
  if (in.fallback != queue::defaults{}) write(*c.mutable_fallback(), in.fallback);
  if (in.bounds != queue::dedupe_bounds{}) write(*c.mutable_bounds(), in.bounds);
  c.set_step(in.step);
  c.set_attempt(in.attempt);
  c.set_named(in.named);
  c.set_batching(static_cast<std::uint32_t>(in.batching));
  c.set_outlives_ttl(in.outlives_ttl);
  c.set_grace_ms(ms(in.grace));
}

queue::action read(reader& r, const proto::take& in) {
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
  out.grace = r.time(in.grace_ms());
  return out;
}

void write(proto::reply& out, const queue::take_reply& in) {
  auto& m = *out.mutable_take();
  for (const auto& item : in.items) write(*m.add_items(), item);
  m.set_count(in.count);
  m.set_last(in.last.value);
  m.set_more(in.more);
  m.set_next_place(in.next_place.value);
  m.set_lifo(in.lifo);
  m.set_by_priority(in.by_priority);
  m.set_last_priority(in.last_priority);
  m.set_queue_exists(in.queue_exists);
  m.set_visible_left(in.visible_left);
  m.set_replayed(in.replayed);
  m.set_first_count(in.first_count);
  m.set_groups(static_cast<std::uint32_t>(in.groups));
  if (in.max_claims) m.set_max_claims(*in.max_claims);
  m.set_problem(code(in.problem));
  m.set_now_ms(in.now.ms);
  write_moves(*m.mutable_moves(), in.moves);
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
  out.problem = read_code(r, in.problem());
  out.now = {in.now_ms()};
  out.moves = read_moves(r, in.moves());
  return out;
}

void write(proto::command& out, const queue::renew& in) {
  auto& c = *out.mutable_renew();
  c.set_claim(in.claim.value);
  c.set_hide_ms(ms(in.hide));
  c.set_grace_ms(ms(in.grace));
}

void write(proto::command& out, const queue::change& in) {
  auto& c = *out.mutable_change();
  write_targets(c, in.targets);
  if (in.ttl) c.set_ttl_ms(ms(*in.ttl));
  if (in.hide) c.set_hide_ms(ms(*in.hide));
  if (in.due) c.set_due_ms(in.due->ms);
}

queue::action read(reader& r, const proto::change& in) {
  queue::change out;
  out.targets = read_targets(in);
  if (in.has_ttl_ms()) out.ttl = r.time(in.ttl_ms());
  if (in.has_hide_ms()) out.hide = r.time(in.hide_ms());
  if (in.has_due_ms()) out.due = instant{in.due_ms()};
  return out;
}

void write(proto::command& out, const queue::remove& in) {
  write_targets(*out.mutable_remove(), in.targets);
  out.mutable_remove()->set_gives_up(in.gives_up);
  out.mutable_remove()->set_is_purge(in.is_purge);
}

void write(proto::command& out, const queue::settle& in) {
  auto& command = *out.mutable_settle();
  for (const auto& one : in.targets) {
    auto& target = *command.add_targets();
    target.set_id(one.id);
    write(*target.mutable_guard(), one.guard);
    target.set_outcome(static_cast<std::uint32_t>(one.outcome));
    if (one.after) target.set_after_ms(ms(*one.after));
    if (!one.error.empty()) target.set_error(one.error);
  }
}

queue::action read(reader& r, const proto::settle& in) {
  queue::settle out;
  for (const auto& one : in.targets()) {
    const auto after = one.has_after_ms() ? std::optional(r.time(one.after_ms())) : std::nullopt;
    out.targets.push_back(
        {one.id(), read(one.guard()), r.one_of(one.outcome(), queue::job_outcome::release), after, one.error()});
  }
  return out;
}

void write(proto::reply& out, const queue::targets_reply& in) {
  auto& m = *out.mutable_targets();
  for (const auto& one : in.items) {
    auto& item = *m.add_items();
    item.set_problem(code(one.problem));
    if (one.item) write(*item.mutable_item(), *one.item);
    item.set_state(static_cast<std::uint32_t>(one.state));
    item.set_delay_ms(static_cast<std::uint64_t>(one.delay.count()));
    item.set_caveats(one.caveats);
  }
  m.set_queue_exists(in.queue_exists);
  m.set_visible_left(in.visible_left);
  m.set_now_ms(in.now.ms);
  write_moves(*m.mutable_moves(), in.moves);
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
  out.set_claim(in.claim.value);
  for (const auto p : in.places) out.add_places(p.value);
  if (!in.idempotency_key.empty()) out.set_idempotency_key(in.idempotency_key);
  out.set_step(in.step);
}

queue::unclaim read(const proto::unclaim& in) {
  queue::unclaim out{claim_id{in.claim()}, {}, in.idempotency_key(), in.step()};
  for (const auto p : in.places()) out.places.push_back({p});
  return out;
}

void write(proto::command& out, const queue::retry_jobs&) { out.mutable_retry_jobs(); }

} // namespace burrow::codec
