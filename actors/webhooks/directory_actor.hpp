// Knows the webhook subscriptions of the shards that lead on this node, and keeps a sender running for each account
// that has one. Deliveries therefore resume after a restart or a change of leader without a client's request.
#pragma once

#include "actors/common/shell.hpp"
#include "actors/webhooks/rules/policy.hpp"
#include "cluster/placement/route.hpp"

#include <caf/fwd.hpp>

#include <memory>

namespace burrow::webhooks {

struct directory_options {
  caf::actor supervisor; ///< of the node
  std::shared_ptr<const policy> rules;
  clock_source clock;
  placement::routing routing{};
  duration default_ttl{0};
};

/// Understands leadership, subscriptions_notice and became_takeable from the replicas (see use_webhooks), and
/// stop_atom, after which it stops the senders and ends with the last of them.
[[nodiscard]] caf::actor spawn_directory(caf::actor_system& system, directory_options options);

} // namespace burrow::webhooks
