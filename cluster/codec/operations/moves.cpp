// Messages that move between shards.
#include "cluster/codec/operations/operations.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write_route(proto::move_route& out, const queue::move_route& in) {
  const auto& [shard, revision, chosen] = in;
  out.set_shard(shard.value);
  out.set_revision(revision);
  out.set_chosen_ms(chosen.ms);
}

queue::move_route read_route(reader& r, const proto::move_route& in) {
  if (in.revision() == 0 || in.chosen_ms() < 0) r.ok = false;
  return {{r.narrow<std::uint16_t>(in.shard())}, in.revision(), {in.chosen_ms()}};
}

void write(proto::redirected_move& out, const queue::redirected_move& in) {
  const auto& [number, route] = in;
  write(*out.mutable_number(), number);
  write_route(*out.mutable_route(), route);
}

queue::redirected_move read(reader& r, const proto::redirected_move& in) {
  return {read(in.number()), read_route(r, in.route())};
}

void write(proto::moved_message& out, const queue::moved_message& in) {
  const auto& [number, to, item, ttl, keeps_ttl_start, needs_queue, delayed_until, is_copy, route, naming] = in;
  write(*out.mutable_number(), number);
  out.set_tenant(to.tenant);
  out.set_queue(to.queue);
  const auto& [id, position, name, body, attributes, created, expires, hidden_until, claim, claimed, claims,
               claims_total, revision, in_ttl_order, dead_letter, ttl_from, ttl_restarted, first_claimed, last_error,
               rerun_at, rejected, due_date, lateness, outlives_ttl, postponed, overrun_from, redriven, notes, parent,
               part] = item;
  // The target places the message, which arrives without a claim.
  stays_local(position, hidden_until, claim, claimed, in_ttl_order, rerun_at, rejected, lateness, outlives_ttl,
              postponed, overrun_from, notes);
  out.set_id_high(id.high);
  out.set_id_low(id.low);
  out.set_name(name);
  out.set_body(body.n);
  write(*out.mutable_attributes(), attributes);
  out.set_created_ms(created.ms);
  out.set_expires_ms(expires.ms);
  out.set_claims(claims);
  out.set_claims_total(claims_total);
  out.set_revision(revision);
  if (dead_letter) write(*out.mutable_dead_letter(), *dead_letter);
  if (ttl) out.set_ttl_ms(ms(*ttl));
  out.set_ttl_from(static_cast<std::uint32_t>(ttl_from));
  out.set_ttl_restarted_ms(ttl_restarted.ms);
  out.set_first_claimed_ms(first_claimed.ms);
  const auto& [redriven_at, redriven_count] = redriven;
  out.set_redriven_ms(redriven_at.ms);
  out.set_redrives(redriven_count);
  out.set_keeps_ttl_start(keeps_ttl_start);
  out.set_needs_queue(needs_queue);
  out.set_delayed_until_ms(delayed_until.ms);
  out.set_due_date_ms(due_date.ms);
  out.set_is_copy(is_copy);
  out.set_naming(static_cast<std::uint32_t>(naming));
  if (last_error) write(*out.mutable_last_error(), *last_error);
  if (route.revision != 0) write_route(*out.mutable_route(), route);
  if (parent) write(*out.mutable_parent(), *parent);
  if (part) write(*out.mutable_part(), *part);
}

queue::moved_message read(reader& r, const proto::moved_message& in) {
  queue::moved_message out;
  auto& m = out.what;
  if (in.has_parent()) m.parent = read(r, in.parent());
  if (in.has_part()) m.part = read(r, in.part());
  if (in.body() >= r.bodies.size()) {
    r.ok = false;
    return out;
  }
  out.number = read(in.number());
  out.to = {in.tenant(), in.queue()};
  m.id = {in.id_high(), in.id_low()};
  m.name = in.name();
  m.body = {{}, in.body(), r.bodies[in.body()].size, r.bodies[in.body()].hash};
  m.attributes = read(r, in.attributes());
  m.created = {in.created_ms()};
  m.expires = {in.expires_ms()};
  m.claims = in.claims();
  m.claims_total = in.claims_total();
  m.revision = in.revision();
  if (in.has_dead_letter()) m.dead_letter = read(r, in.dead_letter());
  if (in.has_ttl_ms()) out.ttl = r.time(in.ttl_ms());
  m.ttl_from = r.one_of(in.ttl_from(), queue::ttl_source::own);
  m.ttl_restarted = {in.ttl_restarted_ms()};
  m.first_claimed = {in.first_claimed_ms()};
  m.redriven = {{in.redriven_ms()}, r.narrow<std::uint8_t>(in.redrives())};
  out.keeps_ttl_start = in.keeps_ttl_start();
  out.delayed_until = {in.delayed_until_ms()};
  m.due_date = {in.due_date_ms()};
  out.is_copy = in.is_copy();
  out.naming = r.one_of(in.naming(), queue::dead_letter_name::lost);
  if (in.has_last_error()) m.last_error = read(in.last_error());
  if (in.has_route()) out.route = read_route(r, in.route());
  out.needs_queue = in.needs_queue();
  return out;
}

} // namespace

void write(proto::move_number& out, const queue::move_number& in) {
  const auto& [life, number] = in;
  out.set_life(life);
  out.set_number(number);
}

queue::move_number read(const proto::move_number& in) { return {in.life(), in.number()}; }

void write(proto::query& out, const queue::list_leaving& in) {
  const auto& [to, after, limit, bytes_max] = in;
  auto& encoded = *out.mutable_list_leaving();
  encoded.set_target(to.value);
  write(*encoded.mutable_after(), after);
  encoded.set_limit(limit);
  encoded.set_bytes_max(bytes_max);
}

queue::list_leaving read(reader& r, const proto::list_leaving& in) {
  if (in.bytes_max() > limits::move_batch_bytes_max) r.ok = false;
  return {{r.narrow<std::uint16_t>(in.target())},
          read(in.after()),
          read_count(r, in.limit(), limits::move_batch_messages_max),
          in.bytes_max()};
}

void write(proto::answer& out, const queue::leaving_answer& in) {
  const auto& [items, done_below, more] = in;
  auto& encoded = *out.mutable_leaving();
  for (const auto& one : items) {
    auto& item = *encoded.add_items();
    write(*item.mutable_what(), one);
    item.mutable_what()->set_body(0);
    write(*item.mutable_body(), one.what.body);
  }
  write(*encoded.mutable_done_below(), done_below);
  encoded.set_more(more);
}

queue::leaving_answer read(reader& r, const proto::leaving_answer& in) {
  queue::leaving_answer out;
  // Where a body lies stands beside the message, whose number of one then means nothing.
  const std::vector<raft::body_part> some(1);
  reader inner{some};
  bounded(r, in.items_size(), limits::move_batch_messages_max);
  for (const auto& item : in.items()) {
    out.items.push_back(read(inner, item.what()));
    out.items.back().what.body = read(item.body());
  }
  r.ok = r.ok && inner.ok;
  out.done_below = read(in.done_below());
  out.more = in.more();
  return out;
}

void write(proto::command& out, const queue::arrive& in) {
  const auto& [from, done_below, items, sender] = in;
  auto& encoded = *out.mutable_arrive();
  encoded.set_source(from.value);
  write(*encoded.mutable_done_below(), done_below);
  if (sender) {
    const auto& [now, has_offset] = *sender;
    encoded.set_sender_time_ms(now.ms);
    encoded.set_sender_has_offset(has_offset);
  }
  for (const auto& item : items) write(*encoded.add_items(), item);
}

queue::arrive read(reader& r, const proto::arrive& in) {
  queue::arrive out{{r.narrow<std::uint16_t>(in.source())}, read(in.done_below()), {}};
  if (in.sender_time_ms() > 0) out.sender = queue::source_clock{{in.sender_time_ms()}, in.sender_has_offset()};
  out.items.reserve(static_cast<std::size_t>(in.items_size()));
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  return out;
}

void write(proto::reply& out, const queue::arrive_reply& in) {
  const auto& [items, latest, redirected] = in;
  auto& encoded = *out.mutable_arrive();
  for (const auto problem : items) encoded.add_items(write_code(problem));
  if (latest) write(*encoded.mutable_latest(), *latest);
  for (const auto& move : redirected) write(*encoded.add_redirected(), move);
}

queue::arrive_reply read(reader& r, const proto::arrive_reply& in) {
  queue::arrive_reply out;
  bounded(r, in.items_size(), limits::move_batch_messages_max);
  for (const auto problem : in.items()) out.items.push_back(read_code(r, problem));
  if (in.has_latest()) out.latest = read(in.latest());
  bounded(r, in.redirected_size(), limits::move_batch_messages_max);
  for (const auto& move : in.redirected()) out.redirected.push_back(read(r, move));
  return out;
}

void write(proto::command& out, const queue::left& in) {
  const auto& [to, numbers, refused, redirected] = in;
  auto& encoded = *out.mutable_left();
  encoded.set_target(to.value);
  for (const auto& n : numbers) write(*encoded.add_numbers(), n);
  for (const auto& n : refused) write(*encoded.add_refused(), n);
  for (const auto& move : redirected) write(*encoded.add_redirected(), move);
}

queue::left read(reader& r, const proto::left& in) {
  queue::left out{{r.narrow<std::uint16_t>(in.target())}, {}};
  for (const auto& n : in.numbers()) out.numbers.push_back(read(n));
  for (const auto& n : in.refused()) out.refused.push_back(read(n));
  for (const auto& move : in.redirected()) out.redirected.push_back(read(r, move));
  return out;
}

void write(proto::command& out, const queue::begin_life& in) {
  const auto& [life] = in;
  out.mutable_begin_life()->set_life(life);
}

queue::begin_life read(const proto::begin_life& in) { return {in.life()}; }

void write(proto::command& out, const queue::hold_arrivals& in) {
  const auto& [length] = in;
  out.mutable_hold_arrivals()->set_length_ms(ms(length));
}

queue::hold_arrivals read(reader& r, const proto::hold_arrivals& in) { return {r.time(in.length_ms())}; }

} // namespace burrow::codec
