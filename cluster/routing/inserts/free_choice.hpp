// Chooses the partition for items without a key. The partitions that lead in this zone take turns; the others get items
// only while all of those are overloaded, full or without a leader.
#pragma once

#include "cluster/routing/job.hpp"

#include <map>

namespace burrow::partitioning {

/// One for each queue of a dispatcher.
class free_choice {
 public:
  /// With this many inserts in flight, a partition is overloaded.
  static constexpr std::size_t in_flight_max = 64;

  free_choice(router_counters& counters, std::uint64_t first_turn)
      : counters_(counters)
      , turn_(first_turn) {}

  /// Returns one of `tried` only if there is no other.
  [[nodiscard]] shard_id choose(const queue_context& queue, const std::vector<shard_id>& tried);

  void sent(shard_id shard) { ++loads_[shard].in_flight; }
  void returned(shard_id shard) { --loads_[shard].in_flight; }
  /// The partition has failed to store something, for this reason.
  void avoid(shard_id shard, errc why, instant now);

 private:
  struct load {
    std::size_t in_flight = 0;
    instant avoided_until;
  };

  router_counters& counters_;
  std::uint64_t turn_;
  std::map<shard_id, load> loads_;
};

} // namespace burrow::partitioning
