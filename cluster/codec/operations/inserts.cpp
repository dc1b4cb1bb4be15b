// Inserts, and the conditions and defaults that other commands share with them.
#include "cluster/codec/hashes.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/queue/types/machine_limits.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

constexpr std::size_t recipients_per_word = 64;

void write_recipients(proto::insert_item& out, const queue::recipient_set& in) {
  constexpr queue::recipient_set first_word{~std::uint64_t{0}};
  out.set_recipients((in & first_word).to_ullong());
  for (auto rest = in >> recipients_per_word; rest.any(); rest >>= recipients_per_word)
    out.add_more_recipients((rest & first_word).to_ullong());
}

queue::recipient_set read_recipients(reader& r, const proto::insert_item& in) {
  queue::recipient_set out{in.recipients()};
  std::size_t offset = 0;
  for (const std::uint64_t word : in.more_recipients()) {
    offset += recipients_per_word;
    const queue::recipient_set bits{word}, placed = bits << offset;
    if (offset >= out.size() || (placed >> offset) != bits) r.ok = false;
    out |= placed;
  }
  return out;
}

void write(proto::topic_audience& out, const queue::topic_audience& in) {
  out.set_revision(in.revision);
  out.set_read_during_request(in.read_during_request);
  for (const message_id& id : in.subscriptions) {
    out.add_subscriptions(id.high);
    out.add_subscriptions(id.low);
  }
}

queue::topic_audience read(reader& r, const proto::topic_audience& in) {
  queue::topic_audience out{.revision = in.revision(), .read_during_request = in.read_during_request()};
  if (in.subscriptions_size() % 2 != 0) r.ok = false;
  for (int i = 1; i < in.subscriptions_size(); i += 2)
    out.subscriptions.push_back({in.subscriptions(i - 1), in.subscriptions(i)});
  return out;
}

void write(proto::insert_item& out, const queue::insert_item& in) {
  out.set_name(in.name);
  out.set_body(in.body);
  if (in.ttl) out.set_ttl_ms(ms(*in.ttl));
  if (in.hide) out.set_hide_ms(ms(*in.hide));
  write(*out.mutable_attributes(), in.attributes);
  out.set_sequence(in.sequence);
  if (!is_plain(in.guard)) write(*out.mutable_guard(), in.guard);
  out.set_refused(static_cast<std::uint32_t>(in.refused));
  out.set_once(static_cast<std::uint32_t>(in.once));
  if (in.default_ttl) out.set_default_ttl_ms(ms(*in.default_ttl));
  if (!in.deduplication_id.empty()) out.set_deduplication_id(in.deduplication_id);
  if (in.origin) codec::write(*out.mutable_origin(), *in.origin);
  if (in.due) out.set_due_ms(in.due->ms);
  if (in.last_error) codec::write(*out.mutable_last_error(), *in.last_error);
  if (in.recipients.any()) write_recipients(out, in.recipients);
}

queue::insert_item read(reader& r, const proto::insert_item& in) {
  queue::insert_item out;
  out.name = in.name();
  out.refused = static_cast<errc>(r.narrow<std::uint16_t>(in.refused()));
  out.body = in.body();
  if (out.refused == errc::ok) {
    if (in.body() >= r.bodies.size()) {
      r.ok = false;
      return out;
    }
    out.body_size = r.bodies[in.body()].size;
    out.body_hash = r.bodies[in.body()].hash;
  }
  if (in.has_ttl_ms()) out.ttl = r.time(in.ttl_ms());
  if (in.has_hide_ms()) out.hide = r.time(in.hide_ms());
  out.attributes = read(r, in.attributes());
  out.sequence = in.sequence();
  out.guard = read(in.guard());
  out.once = r.one_of(in.once(), queue::once_in::group);
  if (in.has_default_ttl_ms()) out.default_ttl = r.time(in.default_ttl_ms());
  out.deduplication_id = in.deduplication_id();
  if (in.has_origin()) out.origin = codec::read(r, in.origin());
  if (in.has_due_ms()) out.due = instant{in.due_ms()};
  if (in.has_last_error()) out.last_error = codec::read(in.last_error());
  out.recipients = read_recipients(r, in);
  return out;
}

} // namespace

void write(proto::defaults& out, const queue::defaults& in) {
  out.set_ttl_ms(ms(in.ttl));
  out.set_hide_ms(ms(in.hide));
  out.set_body_bytes_max(in.body_bytes_max);
  out.set_claimed_max(in.claimed_max);
  out.set_tenant_bytes_max(in.tenant_bytes_max);
  out.set_tenant_queues_max(in.tenant_queues_max);
  if (const auto& usage = in.other_partitions) {
    auto& others = *out.mutable_other_partitions();
    others.set_messages(usage->messages);
    others.set_bytes(usage->bytes);
    others.set_claimed(usage->claimed);
  }
}

queue::defaults read(reader& r, const proto::defaults& in) {
  queue::defaults out{r.time(in.ttl_ms()), r.time(in.hide_ms()),  in.body_bytes_max(),
                      in.claimed_max(),    in.tenant_bytes_max(), in.tenant_queues_max()};
  if (in.has_other_partitions()) {
    const auto& others = in.other_partitions();
    out.other_partitions = queue::queue_usage{others.messages(), others.bytes(), others.claimed()};
  }
  return out;
}

void write(proto::dedupe_bounds& out, const queue::dedupe_bounds& in) {
  out.set_window_ms(ms(in.window));
  out.set_keys_max(in.keys_max);
  out.set_producers_max(in.producers_max);
}

queue::dedupe_bounds read(reader& r, const proto::dedupe_bounds& in) {
  return {r.time(in.window_ms()), in.keys_max(), in.producers_max()};
}

bool is_plain(const queue::condition& c) { return c == queue::condition{}; }

void write(proto::condition& out, const queue::condition& in) {
  if (in.receipt) out.set_receipt(in.receipt->value);
  if (in.receipt_claims) out.set_receipt_claims(*in.receipt_claims);
  if (in.receipt_place) out.set_receipt_place(in.receipt_place->value);
  for (const auto revision : in.if_match) out.add_if_match(revision);
  out.set_if_match_any(in.if_match_any);
  out.set_if_none_match(in.if_none_match);
  out.set_held(in.held);
  out.set_accepts_earlier_claim(in.accepts_earlier_claim);
}

queue::condition read(const proto::condition& in) {
  queue::condition out;
  if (in.has_receipt()) out.receipt = claim_id{in.receipt()};
  if (in.has_receipt_claims()) out.receipt_claims = in.receipt_claims();
  if (in.has_receipt_place()) out.receipt_place = place{in.receipt_place()};
  out.if_match.assign(in.if_match().begin(), in.if_match().end());
  out.if_match_any = in.if_match_any();
  out.if_none_match = in.if_none_match();
  out.held = in.held();
  out.accepts_earlier_claim = in.accepts_earlier_claim();
  return out;
}

void write(proto::command& out, const queue::insert& in) {
  auto& c = *out.mutable_insert();
  for (const auto& item : in.items) write(*c.add_items(), item);
  c.set_atomic(in.atomic);
  c.set_copies(in.copies);
  c.set_skips_copies(in.skips_copies);
  c.set_only_replays(in.only_replays);
  if (in.scheduled) write(*c.mutable_scheduled(), *in.scheduled);
  if (in.audience) write(*c.mutable_audience(), *in.audience);
  c.set_waits_for_claim(in.waits_for_claim);
  if (!in.idempotency_key.empty()) c.set_idempotency_key(in.idempotency_key);
  if (in.request_hash != hash128{}) write(*c.mutable_request_hash(), in.request_hash);
  if (in.fallback != queue::defaults{}) write(*c.mutable_fallback(), in.fallback);
  if (in.bounds != queue::dedupe_bounds{}) write(*c.mutable_bounds(), in.bounds);
}

queue::action read(reader& r, const proto::insert& in) {
  queue::insert out;
  out.items.reserve(static_cast<std::size_t>(in.items_size()));
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  out.atomic = in.atomic();
  out.copies = r.narrow<std::uint16_t>(in.copies());
  out.skips_copies = in.skips_copies();
  out.only_replays = in.only_replays();
  if (in.has_scheduled()) out.scheduled = read(r, in.scheduled());
  if (in.has_audience()) out.audience = read(r, in.audience());
  out.waits_for_claim = in.waits_for_claim();
  out.idempotency_key = in.idempotency_key();
  out.request_hash = read(in.request_hash());
  out.fallback = read(r, in.fallback());
  out.bounds = read(r, in.bounds());
  return out;
}

void write(proto::reply& out, const queue::insert_reply& in) {
  auto& m = *out.mutable_insert();
  for (const auto& one : in.items) {
    auto& item = *m.add_items();
    item.set_status(static_cast<std::uint32_t>(one.status));
    item.set_problem(code(one.problem));
    item.set_id_high(one.id.high);
    item.set_id_low(one.id.low);
    item.set_name(one.name);
    item.set_place(one.place.value);
    item.set_revision(one.revision);
    item.set_expires_ms(one.expires.ms);
    item.set_ttl_ms(static_cast<std::uint64_t>(one.ttl.count()));
    item.set_caveats(one.caveats);
  }
  m.set_problem(code(in.problem));
  m.set_replayed(in.replayed);
  m.set_dropped(in.dropped);
}

queue::insert_reply read(reader& r, const proto::insert_reply& in) {
  queue::insert_reply out;
  bounded(r, in.items_size(), limits::entry_messages_max);
  for (const auto& item : in.items()) {
    if (item.name().size() > limits::name_bytes_max) r.ok = false;
    out.items.push_back({r.one_of(item.status(), queue::insert_status::failed),
                         read_code(r, item.problem()),
                         {item.id_high(), item.id_low()},
                         item.name(),
                         {item.place()},
                         item.revision(),
                         {item.expires_ms()},
                         r.time(item.ttl_ms()),
                         static_cast<std::uint8_t>(item.caveats())});
  }
  out.problem = read_code(r, in.problem());
  out.replayed = in.replayed();
  out.dropped = in.dropped();
  return out;
}

} // namespace burrow::codec
