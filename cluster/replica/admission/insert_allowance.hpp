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
  no_memory,  ///< all inserts are refused
  no_files,   ///< likewise. This lasts, so other leaders are told, as of a disk that is low
};

/// A token bucket for each tenant, and one for the node. A tenant whose bucket is nearly full is quiet. It may
/// overdraw that bucket, so that a large request passes, and half of the node's is reserved for such tenants.
class insert_allowance {
 public:
  static constexpr std::uint64_t tenant_bytes_per_s = 64 * limits::kib, node_bytes_per_s = limits::mib;
  /// A bucket holds the tokens of this time.
  static constexpr std::chrono::seconds burst{5};

  /// Returns false, and takes nothing, if either bucket has too little. `now` is a steady time.
  [[nodiscard]] bool take(const std::string& tenant, std::uint64_t bytes, duration now);

 private:
  using time = std::chrono::microseconds;
  std::map<std::string, time> tenant_full_at_; ///< a tenant without an entry has a full bucket
  time node_full_at_{0}, swept_at_{0};
};

} // namespace burrow
