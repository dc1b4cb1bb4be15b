// Spreads the identity table: sends what has changed to every other node, and, where identity is on, compares tables
// with them once a second. Pages are taken from any node, so a node learns of a change while shard 0 has no leader.
#pragma once

#include "actors/common/cluster_messages.hpp"
#include "actors/common/shell.hpp"
#include "actors/identity/identity_store.hpp"
#include "cluster/placement/shard_map.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace burrow {

/// The kind of the control orders that carry it; those of placement and of status are 1 and 2.
inline constexpr std::uint32_t identity_order_kind = 3;

struct identity_actor_options {
  node_id self;
  std::shared_ptr<identity_store> store;
  std::function<void(node_id to, std::string bytes)> send; ///< as an order of identity_order_kind; may get lost
  clock_source clock;
  bool compares = false;    ///< identity is on
  duration patience{1'000}; ///< how long a change waits before it is sent again
};

/// To the actor: this page of the table has changed, and the store has it. Answered by identity_spread.
struct spread_identity {
  std::uint16_t page = 0;
  std::string value;
  caf::actor from; ///< null: nobody waits to hear who has it
};
struct identity_spread {
  std::vector<std::string> missing; ///< names of nodes that have not said that they have it
};
/// To the actor: the nodes of the cluster map. A change does not wait for a node that was removed from the cluster.
struct mapped_nodes {
  std::map<node_id, placement::node_state> states;
};
/// To the actor: when were these keys last used, as far as the nodes know that run? Answered by key_uses.
struct ask_key_uses {
  std::vector<std::string> ids; ///< at most codec::identity_uses_max
  caf::actor from;
};
struct key_uses {
  std::vector<std::uint32_t> at_s; ///< of each; 0: nobody knows of one
};
/// To oneself: patience with the nodes that were told of a change, or asked, is over.
struct spread_overdue {
  std::uint64_t number = 0;
};

/// Understands spread_identity, ask_key_uses, control_order_said, members_changed, mapped_nodes and stop_atom.
[[nodiscard]] caf::actor spawn_identity_actor(caf::actor_system& system, identity_actor_options options);

} // namespace burrow

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::spread_identity)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::identity_spread)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::spread_overdue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::ask_key_uses)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::key_uses)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::mapped_nodes)
