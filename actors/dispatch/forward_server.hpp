// Where other nodes' questions are answered: operations by a dispatcher of its own, proposals, questions and body
// reads by this node's replicas. A request whose shard leads elsewhere goes there if it has a hop left;
// nobody waits here for a leader, the asker does. What a node asked whose stream has ended is given up, and its claims
// are undone.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/common/shell.hpp"
#include "actors/forwarding/forward_net.hpp"
#include "cluster/placement/route.hpp"
#include "cluster/routing/forward_limits.hpp"

#include <caf/fwd.hpp>

#include <memory>

namespace burrow {

struct forward_server_options {
  std::shared_ptr<forward_net> net; ///< it takes its place there by itself
  caf::actor supervisor;
  placement::routing routing;
  clock_source clock;
  std::size_t flight_max = limits::forward_flight_max; ///< of one node; over it: busy
};

/// Ends by an exit message, and its dispatcher with it.
[[nodiscard]] caf::actor spawn_forward_server(caf::actor_system& system, forward_server_options options);

} // namespace burrow
