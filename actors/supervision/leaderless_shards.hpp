// Decides when a shard without a known leader makes its node unready. A replica knows no leader for a moment while
// leadership moves, and requests wait for that. A replica that was just added knows none until the leader contacts it,
// and the node forwards requests as it did before. In both cases a load balancer should keep the node.
#pragma once

#include "actors/common/node_messages.hpp"

#include <map>
#include <optional>
#include <span>
#include <utility>

namespace burrow {

class leaderless_shards {
 public:
  /// Counts from the last sample that had the leader, so that rare samples cannot hide a long outage. A cluster member
  /// takes a sample every second, which leaves at least half a second for a transfer.
  static constexpr duration grace_period{1'500};

  /// Takes a sample, and returns the number of shards that have had no leader for longer than the grace period. The
  /// replicas that a node starts with are in the first sample, and count until they have had a leader.
  [[nodiscard]] std::size_t count(std::span<const shard_status> shards, node_id self, duration now) {
    auto previous = std::exchange(last_led_, {});
    const bool is_first_sample = !std::exchange(has_sampled_, true);
    std::size_t overdue = 0;
    for (const auto& status : shards) {
      if (status.settled(self)) {
        last_led_.emplace(status.shard, now);
      } else if (is_first_sample || previous.contains(status.shard)) {
        const auto led_at = previous[status.shard];
        last_led_.emplace(status.shard, led_at);
        if (!led_at || now - *led_at > grace_period) ++overdue;
      }
    }
    return overdue;
  }

 private:
  /// Has no entry for an added replica that still waits for its first leader, and no time for one of the first sample.
  std::map<shard_id, std::optional<duration>> last_led_;
  bool has_sampled_ = false;
};

} // namespace burrow
