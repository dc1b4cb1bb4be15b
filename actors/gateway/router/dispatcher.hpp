// Stands between the connections of one Asio thread and the queue actors: numbers requests, finds the queue actor of
// each or the node that leads its shard, sends it again or gives it up when that actor or node is gone, and hands
// results back in groups. Owns no socket, and decides nothing about messages.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/gateway/api/call.hpp"
#include "actors/gateway/router/forwarding.hpp"
#include "actors/gateway/router/partition_options.hpp"
#include "cluster/placement/route.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <functional>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::dispatcher_work)

namespace burrow {

/// Answers all held requests as if their time had run out, and holds none from now on.
using drain_dispatcher_atom = caf::atom_constant<caf::atom("gw_drain")>;
using dispatcher_tick_atom = caf::atom_constant<caf::atom("gw_tick")>;
using dispatcher_again_atom = caf::atom_constant<caf::atom("gw_again")>;
using dispatcher_route_atom = caf::atom_constant<caf::atom("gw_route")>;

struct dispatcher_options {
  caf::actor supervisor;
  placement::routing routing;
  /// Called from the dispatcher's thread: the calls have their outcome.
  std::function<void(std::vector<call_ptr>)> deliver;
  duration patience{30'000};        ///< how long an outcome may take beyond the request's own `wait`
  std::size_t queues_max = 20'000;  ///< handles kept; over it the one unused for longest is dropped
  forwarding forward;               ///< to the shards that lead on other nodes
  partition_options partitions{};
};

/// Understands dispatcher_work and drain_dispatcher_atom, and what forward_net sends to ports.
[[nodiscard]] caf::actor spawn_dispatcher(caf::actor_system& system, dispatcher_options options);

/// Whether sending it twice does no harm: it changes nothing.
[[nodiscard]] bool is_read(const operation& what);
/// Whether what it takes comes back when it is undone.
[[nodiscard]] bool is_claim(const operation& what);

} // namespace burrow
