#include "cluster/queue/records/part_records.hpp"

#include "cluster/queue/records/ending_records.hpp"
#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/records/times.hpp"

namespace burrow::queue {
namespace {

constexpr std::size_t parts_key_bytes = 16;
/// No ending starts like this.
constexpr std::string_view live_part_marker("\0", 1);

using tally_section = tagged_section<>;

void write_parts_key(byte_writer& out, const parts_key& name) {
  out.u64(name.serial);
  out.u64(name.group_hash);
}
parts_key read_parts_key(byte_reader& in) { return {in.u64(), in.u64()}; }

std::uint32_t read_part_count(byte_reader& in) { return static_cast<std::uint32_t>(in.varint()); }

void write_parent_address(byte_writer& out, const parent_address& parent) {
  out.sized(parent.queue);
  out.u16(parent.shard.value);
  out.u64(parent.id.high);
  out.u64(parent.id.low);
  out.varint(parent.revision);
}
parent_address read_parent_address(byte_reader& in) {
  return {std::string(in.sized()), {in.u16()}, {in.u64(), in.u64()}, in.varint()};
}

} // namespace

std::string key::tally(const queue_ref& queue, const parts_key& name) {
  std::string bytes;
  bytes.reserve(3 + queue.tenant.size() + queue.queue.size() + parts_key_bytes);
  bytes.push_back(tally_family);
  bytes.append(queue.tenant).push_back('\0');
  bytes.append(queue.queue).push_back('\0');
  byte_writer out(bytes);
  write_parts_key(out, name);
  return bytes;
}

tally_ref key::tally_of(std::string_view key) {
  const std::string_view names = key.substr(1, key.size() - parts_key_bytes - 2);
  byte_reader in(key.substr(key.size() - parts_key_bytes));
  return {queue_of(std::string(1, queue_family).append(names)), read_parts_key(in)};
}

std::string key::part(queue_number tally, std::uint32_t number) {
  std::string bytes = everything(tally);
  byte_writer out(bytes);
  out.u8(static_cast<std::uint8_t>(kind::part));
  out.u32(number);
  return bytes;
}

std::uint32_t key::part_of(std::string_view key) { return byte_reader(key.substr(kind_bytes)).u32(); }

std::string key::trail(const parts_key& name) {
  std::string bytes(1, trail_family);
  byte_writer out(bytes);
  write_parts_key(out, name);
  return bytes;
}

std::string encode(const tally_record& tally) {
  constexpr std::size_t usual_bytes = 80;
  std::string bytes;
  bytes.reserve(usual_bytes + tally.parent.queue.size());
  byte_writer out(bytes);
  tally_section::write(out, tally);
  out.u8(tally.is_sealed ? 1 : 0);
  out.varint(tally.number.value);
  out.varint(tally.held_under.value);
  write_parent_address(out, tally.parent);
  for (const std::uint32_t count : {tally.round, tally.end, tally.live, tally.done, tally.failed}) out.varint(count);
  out.varint(tally.bytes);
  out.varint(tally.revision.value);
  return bytes;
}

std::optional<tally_record> decode_tally(std::string_view bytes) {
  byte_reader in(bytes);
  tally_record tally;
  if (!tally_section::read(in, tally)) return std::nullopt;
  tally.is_sealed = in.u8() != 0;
  tally.number = {in.varint()};
  tally.held_under = {in.varint()};
  tally.parent = read_parent_address(in);
  for (auto* count : {&tally.round, &tally.end, &tally.live, &tally.done, &tally.failed}) *count = read_part_count(in);
  tally.bytes = in.varint();
  tally.revision = {in.varint()};
  if (!in.done()) return std::nullopt;
  return tally;
}

std::string encode(const part_record& part) {
  if (part.job.has_ended()) return encode(part.job);
  std::string bytes(live_part_marker);
  byte_writer out(bytes);
  out.u64(part.job.id.high);
  out.u64(part.job.id.low);
  out.varint(part.held_under.value);
  return bytes;
}

std::optional<part_record> decode_part(std::string_view bytes) {
  byte_reader in(bytes);
  if (!skip_marker(in, live_part_marker))
    return decode_ending(bytes).transform([](job_status ending) { return part_record{std::move(ending)}; });
  part_record part;
  part.job.id = {in.u64(), in.u64()};
  part.held_under = {in.varint()};
  if (!in.done()) return std::nullopt;
  return part;
}

std::string encode(const parent_trail& trail) {
  std::string bytes;
  byte_writer out(bytes);
  write_parent_address(out, trail.moved_to);
  out.varint(ms(trail.expires));
  return bytes;
}

std::optional<parent_trail> decode_trail(std::string_view bytes) {
  byte_reader in(bytes);
  parent_trail trail{read_parent_address(in), read_instant(in)};
  if (!in.done()) return std::nullopt;
  return trail;
}

void write_link(byte_writer& out, const parent_link& link) {
  write_parts_key(out, link.key);
  out.sized(link.queue);
  out.varint(link.round);
  out.u8(static_cast<std::uint8_t>(link.state));
  out.varint(link.counts.total ? *link.counts.total + 1 : 0);
  out.varint(link.counts.done);
  out.varint(link.counts.failed);
  out.u16(link.shard.value);
  out.varint(link.claim.value);
  out.varint(link.reported.value);
  out.varint(ms(link.progressed));
}

void read_link(byte_reader& in, parent_link& link) {
  link.key = read_parts_key(in);
  link.queue = in.sized();
  link.round = read_part_count(in);
  link.state = static_cast<parent_state>(in.u8());
  if (const std::uint32_t total = read_part_count(in); total != 0) link.counts.total = total - 1;
  link.counts.done = read_part_count(in);
  link.counts.failed = read_part_count(in);
  link.shard = {in.u16()};
  link.claim = {in.varint()};
  link.reported = {in.varint()};
  link.progressed = read_instant(in);
}

void write_link(byte_writer& out, const part_link& link) {
  write_parts_key(out, link.key);
  out.varint(link.number);
  out.varint(link.tally.value);
}

void read_link(byte_reader& in, part_link& link) { link = {read_parts_key(in), read_part_count(in), {in.varint()}}; }

} // namespace burrow::queue
