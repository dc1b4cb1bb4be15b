#include "cluster/queue/records/schedule_records.hpp"

#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/records/times.hpp"

namespace burrow::queue {
namespace {

// Part of the disk format: never renumber.
enum schedule_flag : std::uint8_t {
  flag_paused = 1,
  flag_skips = 2,
  flag_grouped = 4,
  flag_attempted = 8,
  flag_held = 16,
  flag_bulk_hold = 32
};

std::string schedule_key_in(char family, const queue_ref& queue, std::string_view name) {
  std::string key(1, family);
  key.append(queue.tenant).push_back('\0');
  key.append(queue.queue).push_back('\0');
  return key.append(name);
}

using schedule_section = tagged_section<>;

} // namespace

namespace key {

std::string schedule(const queue_ref& queue, std::string_view name) {
  return schedule_key_in(schedule_family, queue, name);
}
std::string schedule_message(const queue_ref& queue, std::string_view name) {
  return schedule_key_in(schedule_message_family, queue, name);
}
std::string schedule_due(instant at, std::uint64_t revision) {
  std::string key(1, schedule_due_family);
  byte_writer out(key);
  out.u64(ms(at));
  out.u64(revision);
  return key;
}
bool read_schedule(std::string_view key, queue_ref& queue, std::string& name) {
  const auto first = key.find('\0'), last = key.rfind('\0');
  if (first == last || first == 0) return false;
  queue = {std::string(key.substr(1, first - 1)), std::string(key.substr(first + 1, last - first - 1))};
  name = key.substr(last + 1);
  return is_valid(queue) && is_name(name);
}

} // namespace key

std::string encode(const stored_schedule& stored) {
  const schedule& item = stored.item;
  std::string bytes;
  byte_writer out(bytes);
  schedule_section::write(out, stored);
  out.u8(static_cast<std::uint8_t>((item.paused ? flag_paused : 0) | (item.skips_overlap ? flag_skips : 0) |
                                   (stored.has_group ? flag_grouped : 0) | (item.last ? flag_attempted : 0) |
                                   (item.is_held ? flag_held : 0) | (item.is_bulk_hold ? flag_bulk_hold : 0)));
  for (const std::uint64_t n : {item.revision, item.missed, stored.message_bytes, stored.last_message.high,
                                stored.last_message.low, std::uint64_t{item.timing.every_s}})
    out.varint(n);
  for (const instant at : {item.created, item.since, item.due, item.retry_at}) out.varint(ms(at));
  out.sized(item.timing.cron);
  out.sized(item.timing.time_zone);
  out.hash(stored.message_hash);
  if (!item.last) return bytes;
  out.varint(ms(item.last->due));
  out.varint(ms(item.last->at));
  out.sized(item.last->result);
  return bytes;
}

std::optional<stored_schedule> decode_schedule(std::string_view key, std::string_view bytes) {
  stored_schedule stored;
  schedule& item = stored.item;
  if (!key::read_schedule(key, item.queue, item.name)) return std::nullopt;
  byte_reader in(bytes);
  if (!schedule_section::read(in, stored)) return std::nullopt;
  const auto flags = in.u8();
  item.paused = (flags & flag_paused) != 0;
  item.is_held = item.paused && (flags & flag_held) != 0;
  item.is_bulk_hold = item.is_held && (flags & flag_bulk_hold) != 0;
  item.skips_overlap = (flags & flag_skips) != 0;
  stored.has_group = (flags & flag_grouped) != 0;
  for (auto* n :
       {&item.revision, &item.missed, &stored.message_bytes, &stored.last_message.high, &stored.last_message.low})
    *n = in.varint();
  item.timing.every_s = static_cast<std::uint32_t>(in.varint());
  for (auto* at : {&item.created, &item.since, &item.due, &item.retry_at}) *at = read_instant(in);
  item.timing.cron = in.sized();
  item.timing.time_zone = in.sized();
  stored.message_hash = in.hash();
  if ((flags & flag_attempted) != 0) {
    auto& last = item.last.emplace();
    last.due = read_instant(in);
    last.at = read_instant(in);
    last.result = in.sized();
  }
  if (!in.done() || !is_valid(item.timing) || encode(stored) != bytes) return std::nullopt;
  return stored;
}

std::string encode(const schedule_message& message) {
  const message_attributes& attributes = message.attributes;
  std::string bytes;
  byte_writer out(bytes);
  out.varint(message.ttl_s ? std::uint64_t{*message.ttl_s} + 1 : 0);
  out.u8(attributes.priority);
  out.u8(static_cast<std::uint8_t>(attributes.persistent ? 1 + int{*attributes.persistent} : 0));
  out.varint(attributes.trailer_bytes);
  for (const auto* text : {&attributes.content_type, &attributes.group, &attributes.sender, &attributes.producer,
                           &attributes.traceparent, &attributes.tracestate, &message.body})
    out.sized(*text);
  for (const auto& [name, value] : attributes.meta) {
    out.sized(name);
    out.sized(value);
  }
  return bytes;
}

std::optional<schedule_message> decode_schedule_message(std::string_view bytes) {
  schedule_message message;
  message_attributes& attributes = message.attributes;
  byte_reader in(bytes);
  if (const auto ttl = in.varint(); ttl > 0) message.ttl_s = static_cast<std::uint32_t>(ttl - 1);
  attributes.priority = in.u8();
  if (const auto persistent = in.u8(); persistent > 0) attributes.persistent = persistent == 2;
  attributes.trailer_bytes = static_cast<std::uint32_t>(in.varint());
  for (auto* text : {&attributes.content_type, &attributes.group, &attributes.sender, &attributes.producer,
                     &attributes.traceparent, &attributes.tracestate, &message.body})
    *text = in.sized();
  while (in.ok() && in.left() > 0) {
    const auto name = in.sized();
    attributes.meta.emplace(name, in.sized());
  }
  if (!in.done() || attributes.trailer_bytes > message.body.size() || encode(message) != bytes) return std::nullopt;
  return message;
}

} // namespace burrow::queue
