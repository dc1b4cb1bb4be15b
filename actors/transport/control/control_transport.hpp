// Between nodes, by CAF's remoting: rumours, exchanges and placement's orders. One actor a node is published at the
// cluster port, and keeps a link to the same actor of each peer it is told of, across kills, restarts and freezes. A
// link begins with a handshake of ours (CAF's own checks no identity). Small messages, each link bounded by credit.
// Connects only where the peer transport has, which logs why a peer is refused.
#pragma once

#include "actors/common/cluster_messages.hpp"
#include "actors/common/shell.hpp"
#include "actors/transport/tls/shared_tls_context.hpp"
#include "cluster/base/result.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <memory>
#include <string>

namespace burrow {

class cluster_metrics;
class missing_links;

struct control_transport_options {
  node_identity self;
  std::string host;       ///< where to listen
  std::uint16_t port = 0; ///< 0: any that is free, as tests want it
  std::shared_ptr<const shared_tls_context> tls; ///< null: plain, for loopback and --insecure-cluster
  clock_source clock;
  std::shared_ptr<cluster_metrics> metrics; ///< may be null
  std::function<void(const std::string&)> warn; ///< one line for operators, rate-limited; may be null
  std::shared_ptr<missing_links> missing{};     ///< is kept current; may be null
};

struct control_transport {
  caf::actor actor;
  std::uint16_t port = 0;
};

/// The system must have been made with caf_network::cluster. The actor understands control_sinks, control_know,
/// control_forget, control_become, peer_link, members_changed, control_gossip_send, control_order_send and stop_atom.
/// Errors: io_failed (the port).
[[nodiscard]] result<control_transport> start_control_transport(caf::actor_system& system,
                                                                control_transport_options options);

} // namespace burrow
