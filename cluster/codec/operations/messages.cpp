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
  const auto& [topic, subscription, publish, subject, flags] = in;
  if (!topic.empty()) out.set_topic(topic);
  if (subscription != message_id{}) write_topic_id(*out.mutable_subscription(), subscription);
  if (publish != message_id{}) write_topic_id(*out.mutable_publish(), publish);
  if (!subject.empty()) out.set_subject(subject);
  out.set_flags(flags);
}

queue::topic_origin read(reader& r, const proto::topic_origin& in) {
  return {in.topic(),
          {in.subscription().high(), in.subscription().low()},
          {in.publish().high(), in.publish().low()},
          in.subject(),
          r.narrow<std::uint8_t>(in.flags())};
}

void write_holder(proto::claim_holder& out, const queue::claim_holder& in) {
  const auto& [worker, claimed, heard, started] = in;
  out.set_worker(worker);
  out.set_claimed_ms(claimed.ms);
  out.set_heard_ms(heard.ms);
  out.set_started_ms(started.ms);
}

queue::claim_holder read_holder(reader& r, const proto::claim_holder& in) {
  if (!queue::is_worker_name(in.worker())) r.ok = false;
  return {in.worker(), {in.claimed_ms()}, {in.heard_ms()}, {in.started_ms()}};
}

} // namespace

// Protobuf allocates a string that is set, also an empty one.
void write(proto::attributes& out, const queue::message_attributes& in) {
  const auto& [content_type, meta, priority, group, sender, producer, traceparent, tracestate, persistent,
               trailer_bytes, copy_hops, original_id, topic] = in;
  if (!content_type.empty()) out.set_content_type(content_type);
  write_pairs(*out.mutable_meta(), meta);
  out.set_priority(priority);
  if (!group.empty()) out.set_group(group);
  if (!sender.empty()) out.set_sender(sender);
  if (!producer.empty()) out.set_producer(producer);
  if (!traceparent.empty()) out.set_traceparent(traceparent);
  if (!tracestate.empty()) out.set_tracestate(tracestate);
  if (persistent) out.set_persistent(*persistent);
  out.set_trailer_bytes(trailer_bytes);
  if (!original_id.empty()) out.set_original_id(original_id);
  out.set_copy_hops(copy_hops);
  if (topic) write(*out.mutable_topic(), *topic);
}

queue::message_attributes read(reader& r, const proto::attributes& in) {
  queue::message_attributes out;
  out.content_type = in.content_type();
  out.meta = read_pairs(r, in.meta());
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
  const auto& [queue, shard, id, reason, claims, at, hops] = in;
  out.set_queue(queue);
  out.set_shard(shard.value);
  out.set_id(id);
  out.set_reason(reason);
  out.set_claims(claims);
  out.set_at_ms(at.ms);
  out.set_hops(hops);
}

queue::dead_letter_origin read(reader& r, const proto::dead_letter_origin& in) {
  return {in.queue(),   {r.narrow<std::uint16_t>(in.shard())}, in.id(), in.reason(), in.claims(),
          {in.at_ms()}, r.narrow<std::uint8_t>(in.hops())};
}

void write(proto::job_error& out, const queue::job_error& in) {
  const auto& [text, at, stack] = in;
  if (!stack.empty()) out.set_stack(stack);
  out.set_text(text);
  out.set_at_ms(at.ms);
}

queue::job_error read(const proto::job_error& in) { return {in.text(), {in.at_ms()}, in.stack()}; }

void write(proto::body_reference& out, const queue::body_ref& in) {
  const auto& [index, n, size, hash, shared] = in;
  stays_local(shared); // only the store uses it
  out.set_index(index.value);
  out.set_n(n);
  out.set_size(size);
  out.set_hash_high(hash.high);
  out.set_hash_low(hash.low);
}

queue::body_ref read(const proto::body_reference& in) {
  return {{in.index()}, in.n(), in.size(), {in.hash_high(), in.hash_low()}};
}

void write(proto::message_view& out, const queue::message& in) {
  const auto& [id, position, name, body, attributes, created, expires, hidden_until, claim, claimed, claims,
               claims_total, revision, in_ttl_order, dead_letter, ttl_from, ttl_restarted, first_claimed, last_error,
               rerun_at, rejected, due_date, lateness, outlives_ttl, postponed, overrun_from, redriven, notes, parent,
               part] = in;
  const auto& [release_reason, holder, runs_now, republished, lacks_receipt, copies_from, expired_claims, progress] =
      notes;
  // Only the machine uses these.
  stays_local(rejected, due_date, lateness, outlives_ttl, overrun_from, lacks_receipt, copies_from);
  out.set_id_high(id.high);
  out.set_id_low(id.low);
  out.set_place(position.value);
  out.set_name(name);
  write(*out.mutable_body(), body);
  write(*out.mutable_attributes(), attributes);
  out.set_created_ms(created.ms);
  out.set_expires_ms(expires.ms);
  out.set_hidden_until_ms(hidden_until.ms);
  out.set_claim(claim.value);
  out.set_claimed(claimed);
  out.set_claims(claims);
  out.set_claims_total(claims_total);
  out.set_revision(revision);
  out.set_in_ttl_order(in_ttl_order);
  out.set_ttl_from(static_cast<std::uint32_t>(ttl_from));
  out.set_ttl_restarted_ms(ttl_restarted.ms);
  out.set_first_claimed_ms(first_claimed.ms);
  const auto& [redriven_at, redriven_count] = redriven;
  out.set_redriven_ms(redriven_at.ms);
  out.set_redrives(redriven_count);
  if (dead_letter) write(*out.mutable_dead_letter(), *dead_letter);
  if (last_error) write(*out.mutable_last_error(), *last_error);
  out.set_rerun_at_ms(rerun_at.ms);
  out.set_expired_claims(expired_claims);
  out.set_postponed(postponed);
  if (!progress.empty()) out.set_progress(progress);
  if (!release_reason.empty()) out.set_release_reason(release_reason);
  if (holder) write_holder(*out.mutable_holder(), *holder);
  out.set_runs_now(runs_now);
  out.set_republished(republished);
  if (parent) write(*out.mutable_parent(), *parent);
  if (part) write(*out.mutable_part(), *part);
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
  out.notes.expired_claims = r.narrow<std::uint8_t>(in.expired_claims());
  out.postponed = in.postponed();
  if (!in.progress().empty()) out.notes.progress = read_name(r, in.progress(), queue::job_progress_bytes_max);
  if (!in.release_reason().empty())
    out.notes.release_reason = read_name(r, in.release_reason(), queue::release_reason_bytes_max);
  if (in.has_holder()) out.notes.holder = read_holder(r, in.holder());
  out.notes.runs_now = in.runs_now();
  out.notes.republished = in.republished();
  if (in.has_parent()) out.parent = read(r, in.parent());
  if (in.has_part()) out.part = read(r, in.part());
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

/// Moves the bytes out of `in`, which saves a copy of each body.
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
  const auto& [after, lifo, priority, marker] = in;
  if (after) out.set_after(after->value);
  if (!marker.empty()) out.set_marker(marker);
  if (lifo) out.set_lifo(*lifo);
  if (priority) out.set_priority(*priority);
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
  const auto& [limit, bytes_max, match_hidden, lifo, from, match_meta, examine_max, taking, order, idempotency_key,
               filter, searched, written] = in;
  stays_local(searched, written);
  auto& encoded = *out.mutable_list_messages();
  encoded.set_limit(limit);
  encoded.set_bytes_max(bytes_max);
  encoded.set_match_hidden(match_hidden);
  encoded.set_lifo(lifo);
  if (from != queue::position{}) write(*encoded.mutable_from(), from);
  write_pairs(*encoded.mutable_match_meta(), match_meta);
  encoded.set_examine_max(examine_max);
  if (taking) encoded.set_taking(static_cast<std::uint32_t>(*taking));
  encoded.set_order(static_cast<std::uint32_t>(order));
  encoded.set_idempotency_key(idempotency_key);
  if (filter == queue::message_filter{}) return;
  const auto& [ids, not_sender, skips_claimed, skips_delayed] = filter;
  auto& encoded_filter = *encoded.mutable_filter();
  for (const auto& id : ids) encoded_filter.add_ids(id);
  encoded_filter.set_not_sender(not_sender);
  encoded_filter.set_skips_claimed(skips_claimed);
  encoded_filter.set_skips_delayed(skips_delayed);
}

queue::list_messages read(reader& r, const proto::list_messages& in) {
  queue::list_messages out;
  out.limit = read_count(r, in.limit(), limits::list_items_max);
  out.bytes_max = in.bytes_max();
  out.match_hidden = in.match_hidden();
  out.lifo = in.lifo();
  out.from = read(r, in.from());
  read_name(r, out.from.marker);
  bounded(r, in.match_meta_size(), limits::meta_count_max);
  for (const auto& field : in.match_meta())
    out.match_meta.emplace_back(read_name(r, field.name(), limits::http_target_bytes_max),
                                read_name(r, field.value(), limits::http_target_bytes_max));
  out.examine_max = read_count(r, in.examine_max(), limits::meta_scan_messages_max);
  if (in.has_taking()) out.taking = r.one_of(in.taking(), queue::take_action::remove);
  out.order = r.one_of(in.order(), queue::take_order::lifo);
  out.idempotency_key = read_name(r, in.idempotency_key(), limits::idempotency_key_bytes_max);
  bounded(r, in.filter().ids_size(), limits::batch_entries_max);
  for (const auto& id : in.filter().ids()) out.filter.ids.push_back(read_name(r, id));
  out.filter.not_sender = read_name(r, in.filter().not_sender());
  out.filter.skips_claimed = in.filter().skips_claimed();
  out.filter.skips_delayed = in.filter().skips_delayed();
  return out;
}

void write(proto::query& out, const queue::get_claim& in) {
  const auto& [claim] = in;
  out.mutable_get_claim()->set_claim(claim.value);
}

queue::get_claim read(const proto::get_claim& in) { return {{in.claim()}}; }

void write(proto::answer& out, const queue::messages_answer& in) {
  const auto& [items, last, more, queue_exists, revision, now, lifo, by_priority, last_priority, problem, remembered,
               claim, searched] = in;
  stays_local(searched);
  auto& encoded = *out.mutable_messages();
  for (const auto& item : items) write(*encoded.add_items(), item);
  encoded.set_last(last.value);
  encoded.set_more(more);
  encoded.set_queue_exists(queue_exists);
  if (revision) encoded.set_revision(*revision);
  encoded.set_now_ms(now.ms);
  encoded.set_lifo(lifo);
  encoded.set_by_priority(by_priority);
  encoded.set_last_priority(last_priority);
  encoded.set_problem(static_cast<std::uint32_t>(problem));
  encoded.set_remembered(remembered);
  if (!claim) return;
  const auto& [renewed, expires] = *claim;
  encoded.mutable_claim()->set_renewed_ms(renewed.ms);
  encoded.mutable_claim()->set_expires_ms(expires.ms);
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

void write(proto::query& out, const queue::get_message& in) {
  const auto& [id] = in;
  out.mutable_get_message()->set_id(id);
}

queue::get_message read(reader& r, const proto::get_message& in) { return {read_name(r, in.id())}; }

void write(proto::answer& out, const queue::message_answer& in) {
  const auto& [item, queue_exists, now, group] = in;
  const auto& [held_until, limited_until] = group;
  auto& encoded = *out.mutable_message();
  if (item) write(*encoded.mutable_item(), *item);
  encoded.set_queue_exists(queue_exists);
  encoded.set_now_ms(now.ms);
  encoded.set_group_held_until_ms(held_until.ms);
  encoded.set_group_limited_until_ms(limited_until.ms);
}

queue::message_answer read(reader& r, const proto::message_answer& in) {
  queue::message_answer out;
  if (in.has_item()) out.item = read(r, in.item());
  out.queue_exists = in.queue_exists();
  out.now = {in.now_ms()};
  out.group = {{in.group_held_until_ms()}, {in.group_limited_until_ms()}};
  return out;
}

} // namespace burrow::codec
