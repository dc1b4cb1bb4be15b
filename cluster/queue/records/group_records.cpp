#include "cluster/queue/records/group_records.hpp"

#include "cluster/queue/records/times.hpp"

#include <utility>

namespace burrow::queue {
namespace key {
namespace {

std::string of_group(queue_number number, kind which, group_mode mode, std::string_view group, std::size_t more) {
  std::string key = everything(number);
  key.reserve(key.size() + 3 + group.size() + more);
  key.push_back(static_cast<char>(which));
  key.push_back(static_cast<char>(mode));
  key.append(group);
  key.push_back('\0'); // names have no such byte
  return key;
}

} // namespace

std::string message_group(queue_number number, group_mode mode, std::string_view group) {
  return of_group(number, kind::message_group, mode, group, 0);
}
std::string follower(queue_number number, group_mode mode, std::string_view group, place at) {
  std::string key = of_group(number, kind::follower, mode, group, 8);
  byte_writer(key).u64(at.value);
  return key;
}
std::string regroup(queue_number number) {
  std::string key(1, regroup_family);
  byte_writer(key).u64(number.value);
  return key;
}

std::string timer(queue_number number, timer_kind which, const indexed_timer& entry) {
  std::string key = everything(number);
  byte_writer out(key);
  out.u8(static_cast<std::uint8_t>(kind::timer));
  out.u8(static_cast<std::uint8_t>(which));
  out.u64(entry.time.epoch);
  out.u64(ms(entry.time.deadline));
  out.u8(static_cast<std::uint8_t>(entry.mode));
  return key + entry.group;
}

indexed_timer timer_of(std::string_view key) {
  byte_reader in(key.substr(kind_bytes + 1));
  const group_timer time{in.u64(), {static_cast<std::int64_t>(in.u64())}};
  return {time, static_cast<group_mode>(in.u8()), std::string(in.rest())};
}

} // namespace key

namespace {

/// The bits of a record's first number.
constexpr std::uint64_t group_has_followers = 1, group_has_limits = 2;

void write_group_limits(byte_writer& out, const group_limits& group) {
  for (const std::uint64_t n : {group.hold.epoch, ms(group.hold.deadline), group.rate.epoch, ms(group.rate.deadline),
                                group.used.debt, ms(group.used.at), std::uint64_t{group.is_limited}})
    out.varint(n);
}

bool read_group_limits(byte_reader& in, group_limits& group) {
  group.hold = {in.varint(), read_instant(in)};
  group.rate = {in.varint(), read_instant(in)};
  group.used = {in.varint(), read_instant(in)};
  const auto limited = in.varint();
  group.is_limited = limited == 1;
  const bool has_debt = group.used.debt > 0;
  return group.has_timer() && group.rate.is_set() == has_debt && limited <= (has_debt ? 1U : 0U);
}

} // namespace

std::string encode(const group_record& x) {
  std::string bytes;
  bytes.reserve(16 + 4 * x.ahead.size());
  byte_writer out(bytes);
  const std::uint64_t flags = (x.followers ? group_has_followers : 0) | (x.limits.has_timer() ? group_has_limits : 0);
  for (const std::uint64_t n : {flags, x.next.value, x.turn, x.claimed, x.passes}) out.varint(n);
  if ((flags & group_has_limits) != 0) write_group_limits(out, x.limits);
  std::uint64_t last = x.next.value;
  for (const place at : x.ahead) out.varint(at.value - std::exchange(last, at.value));
  return bytes;
}

std::optional<group_record> decode_group(std::string_view bytes) {
  byte_reader in(bytes);
  group_record x;
  const auto flags = in.varint();
  x.followers = (flags & group_has_followers) != 0;
  x.next = {in.varint()};
  for (auto* n : {&x.turn, &x.claimed, &x.passes}) *n = in.varint();
  if ((flags & group_has_limits) != 0 && !read_group_limits(in, x.limits)) return std::nullopt;
  for (std::uint64_t last = x.next.value; in.ok() && in.left() > 0; last = x.ahead.back().value) {
    const auto further = in.varint();
    const bool fits = x.next != place{} && x.ahead.size() < few_places::most;
    if (!fits || further == 0 || further > ~last) return std::nullopt;
    x.ahead.push_back({last + further});
  }
  if (!in.done() || flags > (group_has_followers | group_has_limits)) return std::nullopt;
  return x;
}

} // namespace burrow::queue
