// A cache of values of the state, by key, bounded in bytes: a lookup in RocksDB costs some thousand instructions. A
// hash table with open addressing and one allocation a pair, since a lookup here is paid in cache misses. Of a sample
// of pairs, the least recently used one goes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace burrow {

class recent_values {
 public:
  /// Nothing: the state has no such key.
  using value = std::optional<std::string_view>;

  explicit recent_values(std::size_t bytes_max)
      : bytes_max_(bytes_max) {}

  /// Nothing: not here. Good until the next change.
  [[nodiscard]] std::optional<value> find(std::string_view key);
  /// A pair of more than 1.5 KiB is not kept.
  void put(std::string_view key, value now);
  void forget(std::string_view key);
  void clear();
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct slot {
    // NOLINTNEXTLINE(*-avoid-c-arrays): a vector would make a slot twice as large
    std::unique_ptr<char[]> pair; ///< key and value; null = free
    std::uint32_t hash = 0;
    std::uint32_t used_at = 0; ///< by `uses_`
    std::uint16_t key_size = 0, value_size = 0;
    bool has_value = false;
  };
  /// The slot of that key, or the free one where it belongs. There must be slots.
  [[nodiscard]] std::size_t locate(std::string_view key, std::uint32_t hash) const;
  [[nodiscard]] std::size_t wrapped(std::size_t index) const { return index & (slots_.size() - 1); }
  void erase(std::size_t index);
  void evict_from(std::size_t index);
  void grow();

  std::size_t bytes_max_;
  std::size_t bytes_ = 0, count_ = 0;
  std::uint32_t uses_ = 0;
  std::vector<slot> slots_; ///< none, or a power of two; a quarter at least is free
};

} // namespace burrow
