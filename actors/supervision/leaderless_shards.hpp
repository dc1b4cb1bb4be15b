// Decides when a shard without a known leader makes its node unready. A replica knows no leader for a moment while
// leadership moves, and requests wait for that. A replica that was just added knows none until the leader contacts it,
// and the node forwards requests as it did before. In both cases a load balancer should keep the node.
#pragma once

#include "actors/common/node_messages.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <utility>

namespace burrow {

class leaderless_shards {
 public:
  /// Counts from the last sample that had the leader, so that rare samples cannot hide a long outage. A cluster member
  /// takes a sample every second, which leaves at least half a second for a transfer.
  static constexpr duration grace_period{1'500};
  /// For an added replica to hear from its leader. Without a limit, a new member that is cut off would stay ready.
  static constexpr duration first_contact_period{30'000};
  /// A slow disk extends both periods. An election needs four writes in a row: the old leader's last entries, two votes
  /// and the first new entry. Each can wait for another write, and a write can need two syncs.
  static constexpr int syncs_per_election = 16;
  static constexpr duration slow_disk_extension_max{60'000};

  /// Takes a sample, and returns the number of shards that have had no leader for too long. The replicas that a node
  /// starts with are in the first sample, and count until they have had a leader.
  [[nodiscard]] std::size_t count(std::span<const shard_status> shards, node_id self, duration now,
                                  duration sync_time) {
    const auto extension = std::min(syncs_per_election * sync_time, slow_disk_extension_max);
    const auto previous = std::exchange(deadlines_, {});
    const auto first_deadline = has_sampled_ ? now + first_contact_period : duration::min();
    has_sampled_ = true;
    std::size_t overdue = 0;
    for (const auto& status : shards) {
      const auto known = previous.find(status.shard);
      auto deadline = known != previous.end() ? known->second : first_deadline;
      if (status.settled(self)) deadline = now + grace_period;
      deadlines_.emplace(status.shard, deadline);
      if (now > deadline + extension) ++overdue;
    }
    return overdue;
  }

 private:
  std::map<shard_id, duration> deadlines_; ///< for each shard of the last sample, the time by which it needs a leader
  bool has_sampled_ = false;
};

} // namespace burrow
