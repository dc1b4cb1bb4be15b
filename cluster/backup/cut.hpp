// One consistent cut through all shards: checkpoints that were created while no message could arrive anywhere.
#pragma once

#include "cluster/backup/cluster_access.hpp"

namespace burrow::backup {

/// A hold ends by itself after this time, if its coordinator has died.
inline constexpr duration hold_length{10'000};

struct cut {
  std::uint64_t id = 0;
  barriers reached;
  holders nodes;
};

struct reachable_shards {
  std::vector<shard_id> found, missing;
  std::string reason; ///< what a missing shard replied, if it explained itself
};

/// Waits some seconds for each shard to have a leader. It holds nothing, so moves continue meanwhile. Error: stopped.
[[nodiscard]] result<reachable_shards> find_leaders(cluster_access& cluster, const std::vector<shard_id>& shards);

/// One attempt. The holds are released in any case, but the caller drops the checkpoints. Errors: unavailable, stopped.
[[nodiscard]] result<cut> make_cut(cluster_access& cluster, std::uint64_t id, const std::vector<shard_id>& shards);

} // namespace burrow::backup
