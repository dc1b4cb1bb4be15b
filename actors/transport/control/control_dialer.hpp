// Joins the control transport's sockets to CAF's remoting: it publishes an actor on each connection that comes in, and
// finds the peer's actor on each that it dials. It takes the place of CAF's middleman actor.
#pragma once

#include "actors/common/cluster_messages.hpp"
#include "actors/transport/control/control_sockets.hpp"

#include <caf/fwd.hpp>

#include <memory>

namespace burrow {

/// `sockets` must be listening. Understands control_dial, which always gets one message of a control_dialled and a
/// string: why it has no handle. Stops the sockets and ends when `published` does.
[[nodiscard]] caf::actor spawn_control_dialer(caf::actor_system& system,
                                              std::shared_ptr<transport::control_sockets> sockets,
                                              caf::actor published);

} // namespace burrow
