// Messages, and the queries that read them.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/operations/operations.hpp"
#include "cluster/codec/wire_limits.hpp"
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::codec {
namespace {

// The overloads below would hide the others.
using codec::read;
using codec::write;

void write_topic_id(proto::hash& out, const message_id& id) {
  out.set_high(id.high);
  out.set_low(id.low);
}

void write(proto::topic_origin& out, const queue::topic_origin& in) {
  if (!in.topic.empty()) out.set_topic(in.topic);
  if (in.subscription != message_id{}) write_topic_id(*out.mutable_subscription(), in.subscription);
  if (in.publish != message_id{}) write_topic_id(*out.mutable_publish(), in.publish);
  if (!in.subject.empty()) out.set_subject(in.subject);
  out.set_flags(in.flags);
}

queue::topic_origin read(reader& r, const proto::topic_origin& in) {
  return {in.topic(),
          {in.subscription().high(), in.subscription().low()},
          {in.publish().high(), in.publish().low()},
          in.subject(),
          r.narrow<std::uint8_t>(in.flags())};
}

} // namespace

// Protobuf allocates a string that is set, also an empty one.
void write(proto::attributes& out, const queue::message_attributes& in) {
  if (!in.content_type.empty()) out.set_content_type(in.content_type);
  for (const auto& [name, value] : in.meta) {
    auto& field = *out.add_meta();
    field.set_name(name);
    field.set_value(value);
  }
  out.set_priority(in.priority);
  if (!in.group.empty()) out.set_group(in.group);
  if (!in.sender.empty()) out.set_sender(in.sender);
  if (!in.producer.empty()) out.set_producer(in.producer);
  if (!in.traceparent.empty()) out.set_traceparent(in.traceparent);
  if (!in.tracestate.empty()) out.set_tracestate(in.tracestate);
  if (in.persistent) out.set_persistent(*in.persistent);
  out.set_trailer_bytes(in.trailer_bytes);
  if (!in.original_id.empty()) out.set_original_id(in.original_id);
  out.set_copy_hops(in.copy_hops);
  if (in.topic) write(*out.mutable_topic(), *in.topic);
}

queue::message_attributes read(reader& r, const proto::attributes& in) {
  queue::message_attributes out;
  out.content_type = in.content_type();
  for (const auto& field : in.meta()) {
    if (!out.meta.emplace(field.name(), field.value()).second) r.ok = false;
  }
  out.priority = r.narrow<std::uint8_t>(in.priority());
  out.group = in.group();
  out.sender = in.sender();
  out.producer = in.producer();
  out.traceparent = in.traceparent();
  out.tracestate = in.tracestate();
  if (in.has_persistent()) out.persistent = in.persistent();
  out.trailer_bytes = in.trailer_bytes();
  out.original_id = in.original_id();
  out.copy_hops = r.narrow<std::uint8_t>(in.copy_hops());
  if (in.has_topic()) out.topic = read(r, in.topic());
  return out;
}

void write(proto::dead_letter_origin& out, const queue::dead_letter_origin& in) {
  out.set_queue(in.queue);
  out.set_shard(in.shard.value);
  out.set_id(in.id);
  out.set_reason(in.reason);
  out.set_claims(in.claims);
  out.set_at_ms(in.at.ms);
  out.set_hops(in.hops);
}

queue::dead_letter_origin read(reader& r, const proto::dead_letter_origin& in) {
  return {in.queue(),   {r.narrow<std::uint16_t>(in.shard())}, in.id(), in.reason(), in.claims(),
          {in.at_ms()}, r.narrow<std::uint8_t>(in.hops())};
}

void write(proto::job_error& out, const queue::job_error& in) {
  out.set_text(in.text);
  out.set_at_ms(in.at.ms);
}

queue::job_error read(const proto::job_error& in) { return {in.text(), {in.at_ms()}}; }

void write(proto::body_reference& out, const queue::body_ref& in) {
  out.set_index(in.index.value);
  out.set_n(in.n);
  out.set_size(in.size);
  out.set_hash_high(in.hash.high);
  out.set_hash_low(in.hash.low);
}

queue::body_ref read(const proto::body_reference& in) {
  return {{in.index()}, in.n(), in.size(), {in.hash_high(), in.hash_low()}};
}

void write(proto::message_view& out, const queue::message& in) {
  out.set_id_high(in.id.high);
  out.set_id_low(in.id.low);
  out.set_place(in.place.value);
  out.set_name(in.name);
  write(*out.mutable_body(), in.body);
  write(*out.mutable_attributes(), in.attributes);
  out.set_created_ms(in.created.ms);
  out.set_expires_ms(in.expires.ms);
  out.set_hidden_until_ms(in.hidden_until.ms);
  out.set_claim(in.claim.value);
  out.set_claimed(in.claimed);
  out.set_claims(in.claims);
  out.set_claims_total(in.claims_total);
  out.set_revision(in.revision);
  out.set_in_ttl_order(in.in_ttl_order);
  out.set_ttl_from(static_cast<std::uint32_t>(in.ttl_from));
  out.set_ttl_restarted_ms(in.ttl_restarted.ms);
  out.set_first_claimed_ms(in.first_claimed.ms);
  out.set_redriven_ms(in.redriven.at.ms);
  out.set_redrives(in.redriven.count);
  if (in.dead_letter) write(*out.mutable_dead_letter(), *in.dead_letter);
  if (in.last_error) write(*out.mutable_last_error(), *in.last_error);
  out.set_rerun_at_ms(in.rerun_at.ms);
  out.set_expired_claims(in.expired_claims);
}

queue::message read(reader& r, const proto::message_view& in) {
  queue::message out;
  out.id = {in.id_high(), in.id_low()};
  out.place = {in.place()};
  out.name = in.name();
  out.body = read(in.body());
  out.attributes = read(r, in.attributes());
  out.created = {in.created_ms()};
  out.expires = {in.expires_ms()};
  out.hidden_until = {in.hidden_until_ms()};
  out.claim = {in.claim()};
  out.claimed = in.claimed();
  out.claims = in.claims();
  out.claims_total = in.claims_total();
  out.revision = in.revision();
  out.in_ttl_order = in.in_ttl_order();
  out.ttl_from = r.one_of(in.ttl_from(), queue::ttl_source::own);
  out.ttl_restarted = {in.ttl_restarted_ms()};
  out.first_claimed = {in.first_claimed_ms()};
  out.redriven = {{in.redriven_ms()}, r.narrow<std::uint8_t>(in.redrives())};
  if (in.has_dead_letter()) out.dead_letter = read(r, in.dead_letter());
  if (in.has_last_error()) out.last_error = read(in.last_error());
  out.rerun_at = {in.rerun_at_ms()};
  out.expired_claims = r.narrow<std::uint8_t>(in.expired_claims());
  if (!within_limits(out)) r.ok = false;
  return out;
}

void write(proto::forward_get_bodies& out, const std::vector<queue::body_ref>& in) {
  for (const auto& ref : in) write(*out.add_refs(), ref);
}

std::vector<queue::body_ref> read(reader& r, const proto::forward_get_bodies& in) {
  bounded(r, in.refs_size(), limits::entry_messages_max);
  std::vector<queue::body_ref> out;
  std::uint64_t bytes = 0;
  for (int i = 0; r.ok && i < in.refs_size(); ++i) bytes += out.emplace_back(read(in.refs(i))).size;
  if (bytes > limits::forward_frame_bytes_max) r.ok = false; // no frame could hold the result
  return out;
}

void write(body_fields& out, const std::vector<shared_bytes>& in) {
  out.Reserve(static_cast<int>(in.size()));
  for (const auto& body : in) {
    auto& field = *out.Add();
    if (body.present()) field.set_content(body.view().data(), body.size());
  }
}

std::vector<shared_bytes> read(reader& r, body_fields& in) {
  std::vector<shared_bytes> out;
  bounded(r, in.size(), limits::entry_messages_max);
  out.reserve(static_cast<std::size_t>(in.size()));
  for (auto& field : in) {
    if (field.content().size() > limits::body_bytes_max) r.ok = false;
    out.push_back(field.has_content() ? shared_bytes(std::move(*field.mutable_content())) : shared_bytes());
  }
  return out;
}

void write(proto::position& out, const queue::position& in) {
  if (in.after) out.set_after(in.after->value);
  if (!in.marker.empty()) out.set_marker(in.marker);
  if (in.lifo) out.set_lifo(*in.lifo);
  if (in.priority) out.set_priority(*in.priority);
}

queue::position read(reader& r, const proto::position& in) {
  queue::position out;
  if (in.has_after()) out.after = place{in.after()};
  out.marker = in.marker();
  if (in.has_lifo()) out.lifo = in.lifo();
  if (in.has_priority()) out.priority = r.narrow<std::uint8_t>(in.priority());
  return out;
}

void write(proto::query& out, const queue::list_messages& in) {
  auto& q = *out.mutable_list_messages();
  q.set_limit(in.limit);
  q.set_bytes_max(in.bytes_max);
  q.set_match_hidden(in.match_hidden);
  q.set_lifo(in.lifo);
  if (in.from != queue::position{}) write(*q.mutable_from(), in.from);
  for (const auto& [name, value] : in.match_meta) {
    auto& field = *q.add_match_meta();
    field.set_name(name);
    field.set_value(value);
  }
  q.set_examine_max(in.examine_max);
  if (in.taking) q.set_taking(static_cast<std::uint32_t>(*in.taking));
  q.set_order(static_cast<std::uint32_t>(in.order));
  q.set_idempotency_key(in.idempotency_key);
  if (in.filter == queue::message_filter{}) return;
  auto& filter = *q.mutable_filter();
  for (const auto& id : in.filter.ids) filter.add_ids(id);
  filter.set_not_sender(in.filter.not_sender);
  filter.set_skips_claimed(in.filter.skips_claimed);
  filter.set_skips_delayed(in.filter.skips_delayed);
}

queue::list_messages read(reader& r, const proto::list_messages& in) {
  queue::list_messages out;
  out.limit = count(r, in.limit(), limits::list_items_max);
  out.bytes_max = in.bytes_max();
  out.match_hidden = in.match_hidden();
  out.lifo = in.lifo();
  out.from = read(r, in.from());
  name(r, out.from.marker);
  bounded(r, in.match_meta_size(), limits::meta_count_max);
  for (const auto& field : in.match_meta())
    out.match_meta.emplace_back(name(r, field.name(), limits::http_target_bytes_max),
                                name(r, field.value(), limits::http_target_bytes_max));
  out.examine_max = count(r, in.examine_max(), limits::meta_scan_messages_max);
  if (in.has_taking()) out.taking = r.one_of(in.taking(), queue::take_action::remove);
  out.order = r.one_of(in.order(), queue::take_order::lifo);
  out.idempotency_key = name(r, in.idempotency_key(), limits::idempotency_key_bytes_max);
  bounded(r, in.filter().ids_size(), limits::batch_entries_max);
  for (const auto& id : in.filter().ids()) out.filter.ids.push_back(name(r, id));
  out.filter.not_sender = name(r, in.filter().not_sender());
  out.filter.skips_claimed = in.filter().skips_claimed();
  out.filter.skips_delayed = in.filter().skips_delayed();
  return out;
}

void write(proto::query& out, const queue::get_claim& in) { out.mutable_get_claim()->set_claim(in.claim.value); }

void write(proto::answer& out, const queue::messages_answer& in) {
  auto& m = *out.mutable_messages();
  for (const auto& item : in.items) write(*m.add_items(), item);
  m.set_last(in.last.value);
  m.set_more(in.more);
  m.set_queue_exists(in.queue_exists);
  if (in.revision) m.set_revision(*in.revision);
  m.set_now_ms(in.now.ms);
  m.set_lifo(in.lifo);
  m.set_by_priority(in.by_priority);
  m.set_last_priority(in.last_priority);
  m.set_problem(static_cast<std::uint32_t>(in.problem));
  m.set_remembered(in.remembered);
  if (!in.claim) return;
  m.mutable_claim()->set_renewed_ms(in.claim->renewed.ms);
  m.mutable_claim()->set_expires_ms(in.claim->expires.ms);
}

queue::messages_answer read(reader& r, const proto::messages_answer& in) {
  queue::messages_answer out;
  bounded(r, in.items_size(), limits::list_items_max);
  for (const auto& item : in.items()) out.items.push_back(read(r, item));
  out.last = {in.last()};
  out.more = in.more();
  out.queue_exists = in.queue_exists();
  if (in.has_revision()) out.revision = in.revision();
  out.now = {in.now_ms()};
  out.lifo = in.lifo();
  out.by_priority = in.by_priority();
  out.last_priority = r.narrow<std::uint8_t>(in.last_priority());
  out.problem = read_code(r, in.problem());
  out.remembered = in.remembered();
  if (in.has_claim()) out.claim = queue::claim_view{{in.claim().renewed_ms()}, {in.claim().expires_ms()}};
  return out;
}

void write(proto::query& out, const queue::get_message& in) { out.mutable_get_message()->set_id(in.id); }

void write(proto::answer& out, const queue::message_answer& in) {
  auto& m = *out.mutable_message();
  if (in.item) write(*m.mutable_item(), *in.item);
  m.set_queue_exists(in.queue_exists);
  m.set_now_ms(in.now.ms);
}

queue::message_answer read(reader& r, const proto::message_answer& in) {
  queue::message_answer out;
  if (in.has_item()) out.item = read(r, in.item());
  out.queue_exists = in.queue_exists();
  out.now = {in.now_ms()};
  return out;
}

} // namespace burrow::codec
