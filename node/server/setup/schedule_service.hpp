// Starts and stops the scheduler of this node (actors/scheduler).
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"

#include <caf/actor.hpp>

namespace burrow {

class schedule_service {
 public:
  /// Its inserts get the same routing, defaults and limits as those of the gateway with these options.
  schedule_service(caf::actor_system& system, const caf::actor& supervisor, const gateway_options& gateway,
                   std::shared_ptr<const identity_store> identities);
  ~schedule_service();
  schedule_service(const schedule_service&) = delete;
  schedule_service& operator=(const schedule_service&) = delete;

 private:
  caf::actor scheduler_, clock_watch_;
};

} // namespace burrow
