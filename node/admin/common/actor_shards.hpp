// Reaches the shards through the actors of a running node.
#pragma once

#include "actors/common/node_messages.hpp"
#include "cluster/placement/route.hpp"

namespace burrow {

class shard_client;

struct shard_actors {
  caf::actor supervisor;
  std::vector<caf::actor> replicas; ///< by shard; used only without a router
  caf::actor router;                ///< finds the leaders in a cluster; null on a single node
};

/// Destroy the client before the actor system.
[[nodiscard]] std::unique_ptr<shard_client> connect_to_shards(caf::actor_system& system, shard_actors actors,
                                                              placement::routing routing);

/// Blocks its caller. Returns nothing if the actors did not respond in time.
[[nodiscard]] std::optional<node_status> ask_status(caf::actor_system& system, const caf::actor& supervisor);

} // namespace burrow
