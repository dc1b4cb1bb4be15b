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
  const auto& [revision, subscriptions, read_during_request, omitted] = in;
  out.set_revision(revision);
  out.set_read_during_request(read_during_request);
  out.set_omitted(omitted);
  for (const message_id& id : subscriptions) {
    out.add_subscriptions(id.high);
    out.add_subscriptions(id.low);
  }
}

queue::topic_audience read(reader& r, const proto::topic_audience& in) {
  queue::topic_audience out{.revision = in.revision(), .read_during_request = in.read_during_request()};
  if (in.subscriptions_size() % 2 != 0) r.ok = false;
  out.omitted = in.omitted();
  for (int i = 1; i < in.subscriptions_size(); i += 2)
    out.subscriptions.push_back({in.subscriptions(i - 1), in.subscriptions(i)});
  return out;
}

void write(proto::insert_item& out, const queue::insert_item& in) {
  const auto& [name, body, body_size, body_hash, ttl, hide, attributes, sequence, once, guard, refused, origin, due,
               last_error, recipients, default_ttl, deduplication_id, part] = in;
  stays_local(body_size, body_hash); // the reader takes them from the bodies
  out.set_name(name);
  out.set_body(body);
  if (ttl) out.set_ttl_ms(ms(*ttl));
  if (hide) out.set_hide_ms(ms(*hide));
  write(*out.mutable_attributes(), attributes);
  out.set_sequence(sequence);
  if (!is_plain(guard)) write(*out.mutable_guard(), guard);
  out.set_refused(static_cast<std::uint32_t>(refused));
  out.set_once(static_cast<std::uint32_t>(once));
  if (default_ttl) out.set_default_ttl_ms(ms(*default_ttl));
  if (!deduplication_id.empty()) out.set_deduplication_id(deduplication_id);
  if (origin) write(*out.mutable_origin(), *origin);
  if (due) out.set_due_ms(due->ms);
  if (last_error) write(*out.mutable_last_error(), *last_error);
  if (recipients.any()) write_recipients(out, recipients);
  out.set_part(part);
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
  if (in.has_origin()) out.origin = read(r, in.origin());
  if (in.has_due_ms()) out.due = instant{in.due_ms()};
  if (in.has_last_error()) out.last_error = read(in.last_error());
  out.recipients = read_recipients(r, in);
  out.part = in.part();
  return out;
}

} // namespace

void write(proto::defaults& out, const queue::defaults& in) {
  const auto& [ttl, hide, body_bytes_max, claimed_max, tenant_bytes_max, tenant_queues_max, other_partitions,
               is_ttl_unset] = in;
  out.set_ttl_ms(ms(ttl));
  out.set_hide_ms(ms(hide));
  out.set_body_bytes_max(body_bytes_max);
  out.set_claimed_max(claimed_max);
  out.set_tenant_bytes_max(tenant_bytes_max);
  out.set_tenant_queues_max(tenant_queues_max);
  out.set_is_ttl_unset(is_ttl_unset);
  if (other_partitions) {
    const auto& [messages, bytes, claimed] = *other_partitions;
    auto& others = *out.mutable_other_partitions();
    others.set_messages(messages);
    others.set_bytes(bytes);
    others.set_claimed(claimed);
  }
}

queue::defaults read(reader& r, const proto::defaults& in) {
  queue::defaults out{r.time(in.ttl_ms()), r.time(in.hide_ms()),  in.body_bytes_max(),
                      in.claimed_max(),    in.tenant_bytes_max(), in.tenant_queues_max()};
  out.is_ttl_unset = in.is_ttl_unset();
  if (in.has_other_partitions()) {
    const auto& others = in.other_partitions();
    out.other_partitions = queue::queue_usage{others.messages(), others.bytes(), others.claimed()};
  }
  return out;
}

void write(proto::dedupe_bounds& out, const queue::dedupe_bounds& in) {
  const auto& [window, keys_max, producers_max] = in;
  out.set_window_ms(ms(window));
  out.set_keys_max(keys_max);
  out.set_producers_max(producers_max);
}

queue::dedupe_bounds read(reader& r, const proto::dedupe_bounds& in) {
  return {r.time(in.window_ms()), in.keys_max(), in.producers_max()};
}

bool is_plain(const queue::condition& c) { return c == queue::condition{}; }

void write(proto::condition& out, const queue::condition& in) {
  const auto& [receipt, receipt_claims, receipt_place, if_match, if_match_any, if_none_match, held, receipt_shard,
               accepts_earlier_claim] = in;
  stays_local(receipt_shard); // only for routing
  if (receipt) out.set_receipt(receipt->value);
  if (receipt_claims) out.set_receipt_claims(*receipt_claims);
  if (receipt_place) out.set_receipt_place(receipt_place->value);
  for (const auto revision : if_match) out.add_if_match(revision);
  out.set_if_match_any(if_match_any);
  out.set_if_none_match(if_none_match);
  out.set_held(held);
  out.set_accepts_earlier_claim(accepts_earlier_claim);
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
  const auto& [items, atomic, idempotency_key, request_hash, fallback, bounds, copies, skips_copies, waits_for_claim,
               scheduled, audience, only_replays, waits_for_receipt, untraced_hash, sender] = in;
  auto& encoded = *out.mutable_insert();
  for (const auto& item : items) write(*encoded.add_items(), item);
  encoded.set_atomic(atomic);
  encoded.set_copies(copies);
  encoded.set_skips_copies(skips_copies);
  encoded.set_only_replays(only_replays);
  if (scheduled) write(*encoded.mutable_scheduled(), *scheduled);
  if (audience) write(*encoded.mutable_audience(), *audience);
  encoded.set_waits_for_claim(waits_for_claim);
  encoded.set_waits_for_receipt(waits_for_receipt);
  if (untraced_hash) write(*encoded.mutable_untraced_hash(), *untraced_hash);
  if (sender) write(*encoded.mutable_sender(), *sender);
  if (!idempotency_key.empty()) encoded.set_idempotency_key(idempotency_key);
  if (request_hash != hash128{}) write(*encoded.mutable_request_hash(), request_hash);
  if (fallback != queue::defaults{}) write(*encoded.mutable_fallback(), fallback);
  if (bounds != queue::dedupe_bounds{}) write(*encoded.mutable_bounds(), bounds);
}

queue::insert read(reader& r, const proto::insert& in) {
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
  out.waits_for_receipt = in.waits_for_receipt();
  if (in.has_untraced_hash()) out.untraced_hash = read(in.untraced_hash());
  if (in.has_sender()) out.sender = read(r, in.sender());
  out.idempotency_key = in.idempotency_key();
  out.request_hash = read(in.request_hash());
  out.fallback = read(r, in.fallback());
  out.bounds = read(r, in.bounds());
  return out;
}

void write(proto::reply& out, const queue::insert_reply& in) {
  const auto& [items, problem, replayed, dropped, refused_by] = in;
  stays_local(refused_by); // the leader has counted it
  auto& encoded = *out.mutable_insert();
  for (const auto& one : items) {
    const auto& [status, item_problem, id, name, position, revision, expires, ttl, caveats] = one;
    auto& item = *encoded.add_items();
    item.set_status(static_cast<std::uint32_t>(status));
    item.set_problem(write_code(item_problem));
    item.set_id_high(id.high);
    item.set_id_low(id.low);
    item.set_name(name);
    item.set_place(position.value);
    item.set_revision(revision);
    item.set_expires_ms(expires.ms);
    item.set_ttl_ms(ms(ttl));
    item.set_caveats(caveats);
  }
  encoded.set_problem(write_code(problem));
  encoded.set_replayed(replayed);
  encoded.set_dropped(dropped);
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
