// What each tenant may still insert while the store is behind. It is enough for a quiet tenant and too little to keep
// the store from catching up, so only a flood is slowed.
#pragma once

#include "cluster/base/limits.hpp"
#include "cluster/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

namespace burrow {

enum class insert_pressure : std::uint8_t {
  none,
  slow_store, ///< inserts are limited to the allowance
  exhausted,  ///< memory or files are short: all inserts are refused
};

/// A token bucket for each tenant, and one for the node.
class insert_allowance {
 public:
  static constexpr std::uint64_t tenant_bytes_per_s = 64 * limits::kib, node_bytes_per_s = limits::mib;
  /// A bucket holds the tokens of this time, so that a message of 256 KiB fits.
  static constexpr std::chrono::seconds burst{5};

  /// Returns false, and takes nothing, if either bucket has too little. `now` is a steady time.
  [[nodiscard]] bool take(const std::string& tenant, std::uint64_t bytes, duration now);

 private:
  using time = std::chrono::microseconds;
  std::map<std::string, time> tenant_full_at_; ///< a tenant without an entry has a full bucket
  time node_full_at_{0}, swept_at_{0};
};

} // namespace burrow
