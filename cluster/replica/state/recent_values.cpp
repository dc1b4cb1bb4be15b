#include "cluster/replica/state/recent_values.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace burrow {
namespace {

constexpr std::size_t pair_overhead_bytes = 64; ///< two slots, and what the allocator rounds up
constexpr std::size_t pair_bytes_max = 1536;
constexpr std::size_t slots_min = 16, eviction_sample = 8;

std::uint32_t short_hash(std::string_view key) {
  return static_cast<std::uint32_t>(std::hash<std::string_view>{}(key));
}

} // namespace

std::size_t recent_values::locate(std::string_view key, std::uint32_t hash) const {
  for (std::size_t index = wrapped(hash);; index = wrapped(index + 1)) {
    const slot& s = slots_[index];
    if (!s.pair || (s.hash == hash && key == std::string_view(s.pair.get(), s.key_size))) return index;
  }
}

std::optional<recent_values::value> recent_values::find(std::string_view key) {
  if (slots_.empty()) return std::nullopt;
  slot& s = slots_[locate(key, short_hash(key))];
  if (!s.pair) return std::nullopt;
  s.used_at = ++uses_;
  return s.has_value ? value{{s.pair.get() + s.key_size, s.value_size}} : value{};
}

void recent_values::put(std::string_view key, value now) {
  const auto text = now.value_or("");
  const std::size_t size = key.size() + text.size();
  if (size > pair_bytes_max) return forget(key);
  if (4 * (count_ + 1) > 3 * slots_.size()) grow();
  const auto hash = short_hash(key);
  const auto index = locate(key, hash);
  slot& s = slots_[index];
  const std::size_t size_before = s.key_size + s.value_size;
  if (!s.pair) {
    ++count_;
    bytes_ += pair_overhead_bytes;
  }
  bytes_ += size - size_before;
  // NOLINTNEXTLINE(*-avoid-c-arrays)
  if (!s.pair || size != size_before) s.pair = std::make_unique_for_overwrite<char[]>(size);
  std::copy(text.begin(), text.end(), std::copy(key.begin(), key.end(), s.pair.get()));
  s.hash = hash;
  s.used_at = ++uses_;
  s.key_size = static_cast<std::uint16_t>(key.size());
  s.value_size = static_cast<std::uint16_t>(text.size());
  s.has_value = now.has_value();
  while (bytes_ > bytes_max_) evict_from(wrapped(hash));
}

void recent_values::forget(std::string_view key) {
  if (slots_.empty()) return;
  if (const auto index = locate(key, short_hash(key)); slots_[index].pair) erase(index);
}

/// Pairs behind it move up, or a search would end at the gap.
void recent_values::erase(std::size_t index) {
  bytes_ -= pair_overhead_bytes + slots_[index].key_size + slots_[index].value_size;
  --count_;
  for (auto next = wrapped(index + 1); slots_[next].pair; next = wrapped(next + 1)) {
    if (wrapped(next - slots_[next].hash) < wrapped(next - index)) continue; // its search begins behind the gap
    slots_[index] = std::move(slots_[next]);
    index = next;
  }
  slots_[index] = {};
}

/// The sample begins where the search for the latest key did. That is anywhere, and keeps the table evenly filled; from
/// the slot that the key got, the inside of long runs would never be looked at.
void recent_values::evict_from(std::size_t index) {
  std::size_t oldest = index;
  std::uint32_t age = 0;
  for (auto left = std::min(count_, eviction_sample); left > 0; index = wrapped(index + 1)) {
    if (!slots_[index].pair) continue;
    --left;
    if (uses_ - slots_[index].used_at < age) continue;
    age = uses_ - slots_[index].used_at;
    oldest = index;
  }
  erase(oldest);
}

void recent_values::grow() {
  auto before = std::exchange(slots_, std::vector<slot>(std::max(slots_min, 2 * slots_.size())));
  for (slot& s : before)
    if (s.pair) slots_[locate({s.pair.get(), s.key_size}, s.hash)] = std::move(s);
}

void recent_values::clear() { *this = recent_values(bytes_max_); }

} // namespace burrow
