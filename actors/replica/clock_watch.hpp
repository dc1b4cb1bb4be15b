// Wakes this node's replicas when its wall clock is stepped. Their timers go by the steady clock, so an idle shard
// would not notice.
#pragma once

#include "actors/common/shell.hpp"

#include <caf/fwd.hpp>

namespace burrow {

struct clock_watch_options {
  caf::actor supervisor;
  clock_source clock;
};

/// Stops on an exit message.
[[nodiscard]] caf::actor spawn_clock_watch(caf::actor_system& system, clock_watch_options options);

} // namespace burrow
