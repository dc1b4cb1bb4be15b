// Chooses the shards for new partitions, so that a queue's leaders are spread over zones and nodes.
#pragma once

#include "cluster/routing/router.hpp"

#include <functional>

namespace burrow::partitioning {

struct shard_choice {
  queue_ref queue;
  std::vector<shard_id> used;    ///< the partitions that exist
  std::size_t partitions = 1;    ///< how many there are to be
  std::uint16_t shards = 1;      ///< of the cluster
  std::optional<zone_id> zone{}; ///< the queue's setting
};

/// Picks one shard after the other: from the queue's `zone` if it has one, then from the zone and the node that lead
/// the fewest of its partitions. Shards without a known leader come last, and a hash settles ties.
[[nodiscard]] std::vector<shard_id> choose_new_shards(const shard_choice& choice,
                                                      const std::function<leader_location(shard_id)>& leader_of);

} // namespace burrow::partitioning
