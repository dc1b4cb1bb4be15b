// The parts of a node that exist only in a cluster. A single node has no such value, so no member is ever null.
#pragma once

#include "actors/membership/status_server.hpp"

#include <functional>
#include <memory>
#include <set>
#include <vector>

namespace burrow {

struct finding;

struct cluster_handles {
  caf::actor placement;
  caf::actor router;                     ///< sends requests to the leaders of shards
  caf::actor identity_spreader;          ///< tells the other nodes about changed tenants and keys
  caf::actor status_server;              ///< sends queries to other nodes
  std::shared_ptr<status_source> source; ///< receives their queries
  // Any thread may call these.
  std::function<std::set<node_id>()> linked;      ///< the nodes to which the peer transport is connected
  std::function<std::vector<finding>()> findings; ///< about this node's `join` setting and its control links
};

} // namespace burrow
