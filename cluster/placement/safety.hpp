// What one more failure would cost, from the configurations that the groups really have and from who answers.
#pragma once

#include "cluster/placement/view.hpp"

#include <string>
#include <vector>

namespace burrow::placement {

struct loss {
  bool any_node = false;              ///< any one node may die and every shard goes on
  bool any_zone = false;              ///< any one zone; false where there is only one
  std::vector<shard_id> stopped;      ///< without a majority now
  std::vector<node_id> needed_nodes;  ///< the death of which would stop a shard
  std::vector<zone_id> needed_zones;
  std::string text;                   ///< "1 zone, or any 1 node", "any 1 node", "nothing"
  std::string hint;                   ///< "add a third node"; may be empty
  std::string said;                   ///< the text; for "nothing" a sentence: "no node may fail: zone a is down"
};
/// Only voters that have caught up count as survivors, because a shard commits nothing until a majority has.
[[nodiscard]] loss can_lose(const cluster_view& view);

/// The replicas of one node that respond but are behind their leaders.
struct catch_up_progress {
  std::string node;
  std::size_t shards = 0;
  std::uint64_t entries = 0;      ///< that are missing from those which follow the log
  std::uint64_t copied_bytes = 0; ///< received by those which need a snapshot, uncompressed
  std::uint64_t stored_bytes = 0; ///< the size of the latter on their leaders' disks
};
[[nodiscard]] std::vector<catch_up_progress> nodes_catching_up(const cluster_view& view);

/// Why the replicas of this node cannot replace those of another yet. Empty: it has caught up.
[[nodiscard]] std::vector<std::string> why_not_caught_up(const cluster_view& view, node_id node);

/// Why this node must keep running. Empty: each shard in which it votes has a majority of other voters that are caught
/// up and can write.
[[nodiscard]] std::vector<std::string> why_not_safe_to_stop(const cluster_view& view, node_id node);

/// The shards whose only voter is on this node: no other copy is bound to have what was acknowledged.
[[nodiscard]] std::vector<shard_id> only_voter_of(const shard_map& map, node_id node);

} // namespace burrow::placement
