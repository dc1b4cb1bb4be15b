// Decides when a partition answers the watches of dispatchers. Its own zone hears of a message at once. Other zones
// hear only if the message stays, or if no worker of this zone is around. Workers that keep up therefore stay in their
// zone, and all zones share a backlog.
#pragma once

#include "cluster/base/time.hpp"

#include <optional>

namespace burrow::partitioning {

/// Times are readings of a monotonic clock.
class watch_rule {
 public:
  /// How long this zone's workers have a message to themselves.
  static constexpr duration head_start{50};
  /// They have no head start after this long without a take.
  static constexpr duration local_demand_lasts{1'000};

  /// Something may be takeable.
  void takeable(duration now) {
    if (!takeable_since_) takeable_since_ = now;
  }
  /// Nothing is takeable.
  void emptied() { takeable_since_.reset(); }
  /// A take came from this zone, or one is expected because a watch of this zone was answered.
  void local_demand(duration now) { local_until_ = now + local_demand_lasts; }

  /// When to answer a watch; nothing: not until something is takeable.
  [[nodiscard]] std::optional<duration> due(bool own_zone) const {
    if (!takeable_since_ || own_zone) return takeable_since_;
    const auto shared_from = *takeable_since_ + head_start;
    return local_until_ < shared_from ? local_until_ : shared_from;
  }

 private:
  std::optional<duration> takeable_since_; ///< without a break
  duration local_until_{0};
};

} // namespace burrow::partitioning
