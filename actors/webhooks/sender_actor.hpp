// Runs the sender of one account, as a child of its tenant supervisor.
#pragma once

#include "actors/common/messages.hpp"
#include "actors/webhooks/client.hpp"

#include <caf/fwd.hpp>

namespace burrow::webhooks {

/// directory → sender: all webhook subscriptions of a queue; none if it has none, or its shard leads elsewhere.
struct assign_source {
  std::string source;
  std::vector<destination_ptr> destinations;
};
/// HTTP thread → sender.
struct attempt_ended {
  std::uint64_t number = 0;
  attempt_outcome outcome;
};

/// Understands assign_source, became_takeable, shard_results, replicas, services, and stop_atom, after which it gives
/// requests in flight three seconds to finish.
[[nodiscard]] sender_spawner sender_spawner_of(std::shared_ptr<client> shared);

} // namespace burrow::webhooks

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::webhooks::assign_source)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(burrow::webhooks::attempt_ended)
