// Whether the target of a subscription accepts its copies. The record of the delivery queue holds this, so that lists
// of queues can report it without reading subscriptions. Empty before version_webhook_controls.
#pragma once

#include "cluster/base/time.hpp"

#include <cstdint>

namespace burrow::queue {

inline constexpr std::uint16_t status_gone = 410;

struct delivery_health {
  /// Fewer failures in a row are not reported.
  static constexpr std::uint8_t failing_after = 3;
  /// A subscription without a backlog is reported for this long after its last failure.
  static constexpr duration reported_for = std::chrono::hours(1);

  instant since{}, last{};   ///< the first and the last failure since the last delivery; no_instant = none
  std::uint8_t failures = 0; ///< at most failing_after
  std::uint16_t status = 0;  ///< of the last failure; 0 = there was no response
  bool is_gone = false;      ///< a 410 has paused the subscription
  bool operator==(const delivery_health&) const = default;

  [[nodiscard]] bool needs_attention(std::uint64_t backlog, instant now) const {
    return is_gone || (failures >= failing_after && (backlog > 0 || now < last + reported_for));
  }
};

} // namespace burrow::queue
