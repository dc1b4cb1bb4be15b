// The steps of the wall clocks that this node's replicas report, for `doctor` and the metrics.
#pragma once

#include "actors/common/node_messages.hpp"

namespace burrow {

/// The value with the largest magnitude among the replicas, in seconds.
[[nodiscard]] inline double largest_seconds(const node_status& status, duration replica_status::*field) {
  duration largest{0};
  for (const auto& shard : status.shards)
    if (std::chrono::abs(shard.replica.*field) > std::chrono::abs(largest)) largest = shard.replica.*field;
  return std::chrono::duration<double>(largest).count();
}

} // namespace burrow
