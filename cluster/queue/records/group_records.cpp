#include "cluster/queue/records/group_records.hpp"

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

} // namespace key

std::string encode(const group_record& x) {
  std::string bytes;
  bytes.reserve(16 + 4 * x.ahead.size());
  byte_writer out(bytes);
  for (const std::uint64_t n : {std::uint64_t{x.followers}, x.next.value, x.turn, x.claimed, x.passes}) out.varint(n);
  std::uint64_t last = x.next.value;
  for (const place at : x.ahead) out.varint(at.value - std::exchange(last, at.value));
  return bytes;
}

std::optional<group_record> decode_group(std::string_view bytes) {
  byte_reader in(bytes);
  group_record x;
  const auto followers = in.varint();
  x.followers = followers == 1;
  x.next = {in.varint()};
  for (auto* n : {&x.turn, &x.claimed, &x.passes}) *n = in.varint();
  for (std::uint64_t last = x.next.value; in.ok() && in.left() > 0; last = x.ahead.back().value) {
    const auto further = in.varint();
    const bool fits = x.next != place{} && x.ahead.size() < few_places::most;
    if (!fits || further == 0 || further > ~last) return std::nullopt;
    x.ahead.push_back({last + further});
  }
  if (!in.done() || followers > 1) return std::nullopt;
  return x;
}

} // namespace burrow::queue
