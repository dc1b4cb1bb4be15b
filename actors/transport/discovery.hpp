// Finds where peers listen: resolves their names, and looks for peers that have moved. Each seed is probed with the
// handshake of a join stream, which proves who listens there, and a node of this cluster is then dialed at that seed.
// One connection is enough: over it, membership spreads the addresses that the nodes now announce.
#pragma once

#include "actors/transport/asio.hpp"
#include "actors/transport/host_cache.hpp"
#include "actors/transport/start.hpp"
#include "cluster/base/random.hpp"

#include <functional>
#include <map>
#include <memory>
#include <vector>

namespace burrow::transport {

class connection;
class core;

/// For the transport's thread only. Never blocks.
class discovery {
 public:
  discovery(core& home, const peer_transport_options& options)
      : home_(home)
      , options_(options)
      , random_(options.seed) {}

  [[nodiscard]] resolved_host lookup(const std::string& host) { return hosts_.lookup(host); }
  /// The order in which to try the addresses of one host.
  [[nodiscard]] std::vector<net::ip::tcp::endpoint> dial_order(const resolved_host& host, std::uint16_t port);

  /// Call it while a known peer is not connected. Once per bounds::search_every it starts and returns probes of the
  /// seeds, except of those whose node is connected.
  [[nodiscard]] std::vector<std::shared_ptr<connection>> search(steady_time now,
                                                                const std::function<bool(node_id)>& connected);
  /// The node at a seed has completed the handshake of a probe.
  void identified(const connection& probe);

 private:
  /// One numeric address of a seed.
  struct seed {
    node_id node; ///< who responded to the latest probe
    std::weak_ptr<connection> probe;
  };

  [[nodiscard]] bool is_own(const peer_address& address) const;
  void resolve_seeds();

  core& home_;
  const peer_transport_options& options_;
  random random_;
  host_cache hosts_;
  std::map<peer_address, seed> seeds_;
  steady_time search_at_{};
};

} // namespace burrow::transport
