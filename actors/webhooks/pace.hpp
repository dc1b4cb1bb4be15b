// How fast a receiver is served: the pauses that it asks for, and how many messages are claimed ahead for it. Failures
// slow down each lane by itself (lanes.hpp). Pure.
#pragma once

#include "cluster/base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>

namespace burrow::webhooks {

/// `now` is steady time.
class pace {
 public:
  /// No take or request begins before this time.
  [[nodiscard]] duration paused_until() const { return paused_until_; }
  [[nodiscard]] bool is_paused(duration now) const { return now < paused_until_; }
  void pause(duration until) { paused_until_ = std::max(paused_until_, until); }
  /// The receiver has sent Retry-After. After the pause, the concurrency starts again at 1.
  void throttle(duration until) {
    pause(until);
    requests_ = prefetch_ = 0;
    deliveries_ = 0;
  }

  [[nodiscard]] std::size_t concurrency(std::size_t configured) const {
    return deliveries_ ? std::min(1 + *deliveries_ / deliveries_per_request, configured) : configured;
  }
  [[nodiscard]] std::size_t requests_since_throttle() const { return requests_; }
  void count_request() { ++requests_; }
  void count_delivery() {
    if (deliveries_) ++*deliveries_;
  }

  /// The messages to claim beyond those that can be in flight.
  [[nodiscard]] std::size_t prefetch() const { return prefetch_; }
  void raise_prefetch() { prefetch_ = std::min(prefetch_ + 1, prefetch_max); }
  void halve_prefetch() { prefetch_ /= 2; }
  void stop_prefetch() { prefetch_ = 0; }

 private:
  static constexpr std::size_t prefetch_max = 248, deliveries_per_request = 4;

  duration paused_until_{0};
  std::size_t prefetch_ = 0;
  std::size_t requests_ = 0;              ///< since the last throttle()
  std::optional<std::size_t> deliveries_; ///< likewise; nothing if there was none
};

} // namespace burrow::webhooks
