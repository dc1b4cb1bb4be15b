// How a dispatcher reaches the shards that lead on other nodes. Without a net, as in tests of a dispatcher alone, every
// shard leads here.
#pragma once

#include "actors/forwarding/forward_net.hpp"
#include "cluster/routing/forward_limits.hpp"

#include <memory>

namespace burrow {

struct forwarding {
  std::shared_ptr<forward_net> net;
  duration leader_wait = limits::leader_wait_max; ///< how long an operation waits while nobody is known to lead
};

} // namespace burrow
