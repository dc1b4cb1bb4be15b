// How many requests of each account this node has refused in the last hour, and why. In memory, and bounded.
#pragma once

#include "cluster/base/time.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace burrow {

/// rights: the key may not do it, or counts no more; rate: over the rates of the account; limit: a quota, a full queue
/// or too many held requests.
enum class refused_for : std::uint8_t { rights, rate, limit };
inline constexpr std::array<std::string_view, 3> refused_names{"rights", "rate", "limit"};

/// Any thread.
class recent_refusals {
 public:
  static constexpr std::size_t accounts_max = 1000;
  using counts = std::array<std::uint64_t, refused_names.size()>;

  void note(std::string_view account, refused_for why, instant now);
  /// Accounts with none are left out.
  [[nodiscard]] std::map<std::string, counts> all(instant now) const;
  /// Since the node started, or since the account was last forgotten. Ordered by name.
  [[nodiscard]] std::vector<std::pair<std::string, counts>> totals() const;

 private:
  static constexpr std::int64_t slot_ms = std::int64_t{5} * 60'000;
  static constexpr std::size_t slots = 12;
  struct slot {
    std::int64_t at = -1; ///< whole slots since 1970
    std::array<std::uint32_t, refused_names.size()> counts{};
  };
  struct line {
    std::array<slot, slots> past{};
    std::int64_t last = 0;
    counts total{};
  };

  mutable std::mutex mutex_;
  std::map<std::string, line, std::less<>> accounts_;
};

} // namespace burrow
