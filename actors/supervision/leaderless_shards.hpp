// Decides when a shard without a known leader makes its node unready. A replica knows no leader for a moment while
// leadership moves, and when it has just been added. Requests wait for that, so a load balancer should keep the node.
#pragma once

#include "actors/common/node_messages.hpp"

#include <map>
#include <span>
#include <utility>

namespace burrow {

class leaderless_shards {
 public:
  /// Counts from the last sample before the leader was missing, so that rare samples cannot hide a long outage. A
  /// cluster member takes a sample every second, which leaves at least half a second for a transfer.
  static constexpr duration grace_period{1'500};

  /// Takes a sample, and returns the number of shards that have had no leader for longer than the grace period. A
  /// starting node has no grace period until all of its shards have had a leader.
  [[nodiscard]] std::size_t count(std::span<const shard_status> shards, node_id self, duration now) {
    const auto previous = std::exchange(missing_since_, {});
    std::size_t overdue = 0;
    for (const auto& status : shards) {
      if (status.settled(self)) continue;
      const auto known = previous.find(status.shard);
      const auto since = known != previous.end() ? known->second : last_sample_;
      missing_since_.emplace(status.shard, since);
      if (!has_started_ || now - since > grace_period) ++overdue;
    }
    if (!shards.empty() && missing_since_.empty()) has_started_ = true;
    last_sample_ = now;
    return overdue;
  }

 private:
  std::map<shard_id, duration> missing_since_;
  duration last_sample_{0};
  bool has_started_ = false;
};

} // namespace burrow
