#include "cluster/queue/records/records.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/frozen/positional_fields.hpp"
#include "cluster/queue/records/tagged_section.hpp"
#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::queue {

namespace {

constexpr char shard_key = 0x10, number_family = 0x30;
// The level of the lowest priority, which is taken last of ten.
constexpr std::uint8_t lowest_level = limits::priorities_max - 1;

std::string numbered(char family, std::uint64_t number, std::size_t more) {
  std::string key;
  key.reserve(9 + more);
  key.push_back(family);
  byte_writer(key).u64(number);
  return key;
}
std::string of_name(char family, const queue_ref& ref) {
  std::string key;
  key.reserve(2 + ref.tenant.size() + ref.queue.size());
  key.push_back(family);
  key.append(ref.tenant);
  key.push_back('\0');
  key.append(ref.queue);
  return key;
}
std::string of_queue(queue_number number, key::kind kind, std::size_t more) {
  std::string key = numbered(number_family, number.value, 1 + more);
  key.push_back(static_cast<char>(kind));
  return key;
}

} // namespace

namespace key {

std::string shard() { return {shard_key}; }
std::string sweep(queue_number number) { return numbered(sweep_family, number.value, 0); }
std::string due(instant deadline, queue_number number) {
  std::string key = numbered(due_family, static_cast<std::uint64_t>(deadline.ms), 8);
  byte_writer(key).u64(number.value);
  return key;
}
std::string queue(const queue_ref& ref) { return of_name(queue_family, ref); }
std::string more_settings(const queue_ref& ref) { return of_name(settings_family, ref); }
std::string tenant(std::string_view tenant) { return std::string(1, tenant_family).append(tenant); }
std::string wide(std::string_view tenant) { return std::string(1, wide_family).append(tenant); }
std::string registry(std::string_view key) { return std::string(1, registry_family).append(key); }
std::string everything(queue_number number) { return numbered(number_family, number.value, 0); }
std::string message(queue_number number, place at) {
  std::string key = of_queue(number, kind::message, 8);
  byte_writer(key).u64(at.value);
  return key;
}
std::string name(queue_number number, std::string_view name) {
  return of_queue(number, kind::name, name.size()).append(name);
}
std::string ready(queue_number number, std::uint8_t priority, place at) {
  std::string key = of_queue(number, kind::ready, 9);
  byte_writer out(key);
  // Logged priorities are bounded, and what is in the state was cut to a queue's levels besides.
  BURROW_ASSERT(priority <= lowest_level);
  out.u8(static_cast<std::uint8_t>(lowest_level - priority));
  out.u64(at.value);
  return key;
}
std::string group(queue_number number, instant deadline, std::uint64_t group) {
  std::string key = of_queue(number, kind::group, 16);
  byte_writer out(key);
  out.u64(static_cast<std::uint64_t>(deadline.ms));
  out.u64(group);
  return key;
}
std::string line(queue_number number, place at) {
  std::string key = of_queue(number, kind::line, 8);
  byte_writer(key).u64(at.value);
  return key;
}
std::string id(queue_number number, const message_id& id) {
  std::string key = of_queue(number, kind::id, 16);
  byte_writer out(key);
  out.u64(id.high);
  out.u64(id.low);
  return key;
}
std::string family_end(char family) { return {static_cast<char>(family + 1)}; }

kind kind_of(std::string_view key) {
  BURROW_ASSERT(key.size() > 9 && key[0] == number_family);
  return static_cast<kind>(key[9]);
}
bool is_message(std::string_view key) {
  return key.size() > 9 && key[0] == number_family && kind_of(key) == kind::message;
}
bool is_of_most_entries(std::string_view key) {
  return !key.empty() && (key[0] == queue_family || key[0] == tenant_family || key[0] == shard_key ||
                          key[0] == wide_family || key[0] == deleted_family);
}
bool is_asked_for(std::string_view key) {
  if (key.size() <= kind_bytes || key[0] != number_family) return true;
  const auto what = kind_of(key);
  return what != kind::ready && what != kind::line && what != kind::follower && what != kind::timer &&
         what != kind::ending_time;
}
std::string_view series_of(std::string_view key) {
  if (is_message(key)) return key.substr(0, kind_bytes);
  constexpr std::size_t size = kind_bytes + 1; // the level of the priority
  const bool is_ready = key.size() > size && key[0] == number_family && kind_of(key) == kind::ready;
  return key.substr(0, is_ready ? size : 0);
}
std::uint64_t last_number(std::string_view key) {
  BURROW_ASSERT(key.size() > 8);
  return byte_reader(key.substr(key.size() - 8)).u64();
}
std::uint8_t priority_of(std::string_view key) {
  BURROW_ASSERT(key.size() == 19);
  return static_cast<std::uint8_t>(lowest_level - static_cast<std::uint8_t>(key[10]));
}
instant deadline_of(std::string_view key) {
  BURROW_ASSERT(key.size() > 16);
  return {static_cast<std::int64_t>(byte_reader(key.substr(key.size() - 16)).u64())};
}
queue_ref queue_of(std::string_view key) {
  BURROW_ASSERT(!key.empty() && key[0] == queue_family);
  key.remove_prefix(1);
  const auto zero = key.find('\0');
  BURROW_ASSERT(zero != std::string_view::npos);
  return {std::string(key.substr(0, zero)), std::string(key.substr(zero + 1))};
}

} // namespace key

namespace {

using shard_section = tagged_section<tagged_field<1, &shard_record::tallies>>;
using queue_section =
    tagged_section<tagged_field<1, &queue_record::consumers, &queue_consumers::is_known>,
                   tagged_field<2, &queue_record::consumers, &queue_consumers::was_taken>,
                   tagged_field<3, &queue_record::consumers, &queue_consumers::has_expiring_originals>,
                   tagged_field<4, &queue_record::rejections, &rejection_target::queue>,
                   tagged_field<5, &queue_record::rejections, &rejection_target::shard>,
                   tagged_field<6, &queue_record::rejections, &rejection_target::fallback_ttl_s>,
                   tagged_field<7, &queue_record::tallies, &queue_tallies::count>,
                   tagged_field<8, &queue_record::tallies, &queue_tallies::bytes>,
                   tagged_field<9, &queue_record::parents, &queue_parents::waiting>,
                   tagged_field<10, &queue_record::parents, &queue_parents::stalled>>;
using tenant_section = tagged_section<>;
using more_settings_section = tagged_section<>;

template <class Section, class Record>
std::string encode_record(const Record& record, std::size_t usual_bytes = 0) {
  std::string bytes;
  bytes.reserve(usual_bytes);
  byte_writer out(bytes);
  Section::write(out, record);
  write_positional(out, record);
  return bytes;
}

template <class Section, class Record>
bool read_record(std::string_view bytes, Record& record) {
  byte_reader in(bytes);
  return Section::read(in, record) && read_positional(in, record);
}

template <class Section, class Record>
std::optional<Record> decode_record(std::string_view bytes) {
  std::optional<Record> record(std::in_place);
  if (!read_record<Section>(bytes, *record)) record.reset();
  return record;
}

} // namespace

std::string encode(const shard_record& x) { return encode_record<shard_section>(x); }
std::optional<shard_record> decode_shard(std::string_view bytes) {
  return decode_record<shard_section, shard_record>(bytes);
}

std::string encode(const queue_record& x) { return encode_record<queue_section>(x, 64); }
std::optional<queue_record> decode_queue(std::string_view bytes) {
  return decode_record<queue_section, queue_record>(bytes);
}
bool decode_queue(std::string_view bytes, queue_record& x) { return read_record<queue_section>(bytes, x); }

std::string encode(const tenant_record& x) { return encode_record<tenant_section>(x); }
std::optional<tenant_record> decode_tenant(std::string_view bytes) {
  return decode_record<tenant_section, tenant_record>(bytes);
}

// Properties follow the labels in the same list, after a pair with an empty name, which no label has.
std::string encode_more(const settings& x) {
  std::string bytes;
  byte_writer out(bytes);
  more_settings_section::write(out, x);
  if (bytes.empty() && x.labels.empty() && x.properties.empty() && !x.zone) return bytes;
  const auto write_pair = [&](std::string_view name, std::string_view value) {
    out.sized(name);
    out.sized(value);
  };
  out.varint(x.labels.size() + (x.properties.empty() ? 0 : 1 + x.properties.size()));
  for (const auto& [name, value] : x.labels) write_pair(name, value);
  if (!x.properties.empty()) write_pair({}, {});
  for (const auto& [name, value] : x.properties) write_pair(name, value);
  if (x.zone) out.sized(*x.zone);
  return bytes;
}
bool decode_more(std::string_view bytes, settings& to) {
  byte_reader in(bytes);
  if (!more_settings_section::read(in, to)) return false;
  auto* pairs = &to.labels;
  for (auto n = in.varint(); n > 0 && in.ok(); --n) {
    const auto name = in.sized();
    const auto value = in.sized();
    if (name.empty())
      pairs = &to.properties;
    else
      pairs->insert_or_assign(std::string(name), std::string(value));
  }
  if (in.ok() && in.left() > 0) to.zone = std::string(in.sized());
  return in.done();
}

std::string encode_place(place x) {
  std::string bytes;
  byte_writer(bytes).varint(x.value);
  return bytes;
}
std::vector<place> decode_places(std::string_view bytes) {
  std::vector<place> places;
  byte_reader in(bytes);
  while (in.ok() && in.left() > 0) places.push_back({in.varint()});
  return places;
}

} // namespace burrow::queue
