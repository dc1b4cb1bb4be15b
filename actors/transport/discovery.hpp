// Finds where peers listen: resolves their names, and looks for peers that have moved. Each seed is probed with the
// handshake of a join stream, which proves who listens there, and a node of this cluster is then dialed at that seed.
// One connection is enough: over it, membership spreads the addresses that the nodes now announce.
// The probes also reveal seeds that belong to another cluster.
#pragma once

#include "actors/transport/asio.hpp"
#include "actors/transport/host_cache.hpp"
#include "actors/transport/start.hpp"
#include "actors/transport/wire.hpp"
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

  /// If a search is due, starts and returns probes of the seeds, except of those whose node is connected. Searches are
  /// more frequent while a known peer or a seed is down.
  [[nodiscard]] std::vector<std::shared_ptr<connection>> search(steady_time now, bool is_peer_missing,
                                                                const std::function<bool(node_id)>& connected);
  /// The node at a seed has completed the handshake of a probe.
  void identified(const connection& probe);
  /// These two ignore a connection that is not a probe.
  void refused(const connection& probe, refusal why);
  void ended(const connection& probe);
  [[nodiscard]] std::vector<seed_report> reports() const;

 private:
  /// One numeric address of a seed.
  struct seed {
    node_id node;                    ///< who responded to the latest probe
    std::weak_ptr<connection> probe; ///< until it has a result
    std::string host;                ///< as in seed_report
    seed_state state = seed_state::silent;
    bool is_self = false; ///< the address leads to this process, although it does not listen on it
  };

  [[nodiscard]] bool is_own(const peer_address& address) const;
  void resolve_seeds();
  /// Records the result of a probe. Returns null if the connection is no probe, or already has a result.
  std::pair<const peer_address, seed>* conclude(const connection& probe, seed_state state);

  core& home_;
  const peer_transport_options& options_;
  random random_;
  host_cache hosts_;
  std::map<peer_address, seed> seeds_;
  std::vector<peer_address> unresolved_;
  steady_time first_search_{}, last_search_{};
};

} // namespace burrow::transport
