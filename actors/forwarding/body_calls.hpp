// Sends the reads of a body_fetcher to this node's replica or to another node. Part of a dispatcher, whose port it
// shares.
#pragma once

#include "actors/common/node_messages.hpp"
#include "actors/forwarding/forward_calls.hpp"
#include "cluster/replica/body_fetcher.hpp"

#include <caf/event_based_actor.hpp>

#include <vector>

namespace burrow {

/// To the owner, which passes it to body_calls::tick().
using body_tick_atom = caf::atom_constant<caf::atom("b_bodies")>;

class body_calls {
 public:
  /// Subscribes `self` to the node's replicas; it passes them to adopt().
  body_calls(caf::event_based_actor* self, forward_net& net, forward_calls& calls, const caf::actor& supervisor);

  /// Whether `leader` is in another zone, and this zone has a usable replica of the shard.
  [[nodiscard]] bool has_zone_replica(shard_id shard, node_id leader) const;
  /// As body_fetcher::start.
  void fetch(std::uint64_t number, shard_id shard, node_id leader, std::vector<queue::body_ref> refs,
             std::vector<shared_bytes> bodies);
  /// Sends the new reads, and returns the fetches that have ended. Call it after each input.
  [[nodiscard]] std::vector<body_fetcher::finished> flush();

  /// Whether this id of forward_calls is a body read.
  [[nodiscard]] static bool owns(std::uint64_t id) { return (id & id_bit) != 0; }
  void received(std::uint64_t id, told result);
  void lost(std::uint64_t id);
  /// From a replica of this node.
  void received(bodies_effect result) { fetcher_.received(now(), std::move(result)); }
  void adopt(const replicas& m) { replicas_ = m.by_shard; }
  void tick();

 private:
  static constexpr std::uint64_t id_bit = std::uint64_t{1} << 63;

  [[nodiscard]] errc send(body_fetcher::read read);
  [[nodiscard]] duration now() const;

  caf::event_based_actor* self_;
  forward_net& net_;
  forward_calls& calls_;
  body_fetcher fetcher_;
  std::vector<caf::actor> replicas_; ///< not monitored: a read that is lost with its actor becomes overdue
  bool ticking_ = false;
};

} // namespace burrow
