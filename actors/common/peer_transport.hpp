// Between the nodes of a cluster: length-prefixed frames over two streams a pair, one for all that must not wait and
// one for bulk. Sockets belong to one Asio thread, as the gateway's do; there is no actor in
// between, since a mailbox would only add a hop and could not be bounded. Frames may get lost, never torn or reordered
// within one stream of one connection. Decides nothing; knows no content but its own handshake.
#pragma once

#include "cluster/base/bytes.hpp"
#include "cluster/base/ids.hpp"
#include "cluster/base/result.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace boost::asio {
class io_context;
}

namespace burrow {

/// Numbers are on the wire.
enum class frame_kind : std::uint8_t {
  probe = 1,   ///< SWIM; leaves ahead of all that waits
  replica = 2, ///< peer.proto
  forward = 3, ///< forward.proto: operations, questions and calls between shards, with their outcomes
  bulk = 4,    ///< peer.proto, the pull of an install: on the second stream
  join = 5,   ///< forming (admin.proto): asked of a node that the asker need not belong to yet
};

struct frame {
  frame_kind kind = frame_kind::probe;
  shard_id shard; ///< of replica and bulk
  shared_bytes bytes;
};

/// Who connects: told in the handshake, and checked by both sides.
struct node_identity {
  hash128 cluster; ///< zero: belongs to none yet, and may only ask to be admitted
  node_id node;
  std::string name;
  std::uint64_t life = 0; ///< membership::member::life
};

/// Machine versions, as a node tells them in the handshake. Both are 0 if it runs 0.9.0 or an earlier release.
struct announced_versions {
  std::uint16_t supported = 0; ///< by its program
  std::uint16_t stored = 0;    ///< of its data directory; 0: that is empty
};

struct frame_received {
  node_id from;
  frame_kind kind = frame_kind::probe;
  shard_id shard;
  std::string bytes;
};

/// A fast stream to or from this peer began or ended; reset or refused is an immediate suspicion.
struct peer_link {
  node_id peer;
  bool up = false;
  std::uint64_t life = 0; ///< of the peer, as its handshake said; 0 if nobody answered
};

class peer_transport {
public:
  virtual ~peer_transport() = default;
  /// Whom to keep connected. A new address or life of a known peer replaces the old.
  virtual void know(node_id peer, std::string name, std::string host, std::uint16_t port) = 0;
  /// The zone of a known peer. It only labels the bytes that are sent to the peer.
  virtual void set_zone(node_id /*peer*/, zone_id /*zone*/) {}
  virtual void forget(node_id peer) = 0;
  /// Any thread; never blocks. False: dropped, since no stream is up or too much waits for this peer. What is sent to
  /// oneself comes back through the sink.
  virtual bool send(node_id to, frame what) = 0;
  /// From now on peers are told this; connections under the old one end. For a node that was just admitted.
  virtual void become(node_identity self) = 0;
  /// The machine version of this node's directory has risen. Open connections stay.
  virtual void set_stored_version(std::uint16_t /*version*/) {}
  /// Asks a stranger by address (kind join); `done` is called once, on the transport's thread, within `patience`.
  virtual void ask(std::string host, std::uint16_t port, std::string question,
                   std::function<void(result<std::string>)> done) = 0;
  [[nodiscard]] virtual std::uint16_t port() const = 0;
  /// The event loop that calls the sinks; null if there is none.
  [[nodiscard]] virtual boost::asio::io_context* loop() { return nullptr; }
  virtual void stop() = 0;
};

} // namespace burrow
