// Starts the peer transport of a node: one Asio thread for all its sockets, and what it hands to the rest of the node.
#pragma once

#include "actors/common/peer_transport.hpp"
#include "actors/transport/tls/certificates.hpp"
#include "actors/transport/tls/shared_tls_context.hpp"
#include "cluster/base/time.hpp"

#include <optional>
#include <vector>

namespace prometheus {
class Registry;
} // namespace prometheus

namespace burrow {

/// What the latest probe of a seed found.
enum class seed_state : std::uint8_t {
  silent,  ///< no result yet, no response, or a name that does not resolve: a node may be running there
  closed,  ///< the host refused the connection, so no node is running there
  empty,   ///< a node that belongs to no cluster yet
  member,  ///< another node of this cluster
  foreign, ///< a node of another cluster, or one that runs on a copy of this node's data directory
};
struct seed_report {
  std::string host; ///< as configured, unless that name has several addresses
  std::uint16_t port = 0;
  seed_state state = seed_state::silent;
};

struct greeted_peer {
  node_identity who;
  announced_versions versions;
};

/// Called on the transport's thread, one after the other; none may block or throw.
struct peer_transport_sinks {
  std::function<void(frame_received)> received;
  std::function<void(peer_link)> link;
  /// A stranger asks to be admitted; `answer` is called once, by any thread. Empty: such questions are refused.
  std::function<void(std::string question, std::string from_address, std::function<void(std::string)> answer)> join;
  /// One line for the operator. Refusals are limited to one line for each reason in five seconds.
  enum class level : std::uint8_t { info, warning, error };
  std::function<void(level, std::string)> log;
  /// All seeds except this node itself, a few times per second once this node belongs to a cluster. May be empty.
  std::function<void(std::vector<seed_report>)> seeds;
  /// A member of a cluster to which this node does not belong has called, so it expects one of its nodes here. May be
  /// empty.
  std::function<void(const node_identity& caller, const std::string& address)> foreign_call{};
  /// Only for greet_peers(): a join stream then ends with its handshake.
  std::function<void(greeted_peer)> greeted{};
};

struct peer_transport_tls {
  certificate_files files;
  std::shared_ptr<shared_tls_context> shared{}; ///< gets the context of each good set; may be null
};

struct peer_address {
  std::string host; ///< an address or a name
  std::uint16_t port = 0;
  auto operator<=>(const peer_address&) const = default;
};

struct peer_transport_options {
  std::string address = "127.0.0.1"; ///< numeric
  std::uint16_t port = 0;            ///< 0: any
  node_identity self;
  std::vector<hash128> outlived{}; ///< clusters that ours was recovered from: their nodes are refused, and hear why
  peer_transport_sinks sinks;
  std::optional<peer_transport_tls> tls; ///< none: plain text, and nobody is who he says he is
  std::shared_ptr<prometheus::Registry> registry;
  duration patience = std::chrono::seconds(10);     ///< of an join question, on both sides
  std::uint64_t seed = 0;                           ///< of the delays between dials
  duration reload_every = std::chrono::seconds(10); ///< how often the certificate files are looked at
  std::vector<peer_address> seeds{};                ///< where to look for peers that are not at their known addresses
  announced_versions versions{};
};

/// Errors: config_invalid, naming the address or the file that is to blame.
[[nodiscard]] result<std::unique_ptr<peer_transport>> start_peer_transport(peer_transport_options options);

/// Whether a process with the id of `options.self` listens at that address. Blocks for a few seconds at most. Call it
/// before this process listens, which could be at that address too.
[[nodiscard]] bool is_running_at(peer_transport_options options, const peer_address& address);

/// The nodes that respond at these addresses, of whatever cluster. They get nothing but the handshake. Blocks for
/// `options.patience` at most. Errors: as start_peer_transport.
[[nodiscard]] result<std::vector<greeted_peer>> greet_peers(peer_transport_options options,
                                                            const std::vector<peer_address>& addresses);

} // namespace burrow
