// Runs cluster/schedule/scheduler.hpp: one actor per node. Its inserts go through a dispatcher of its own, like those
// of clients, so the limits of accounts and of partitioned queues apply. It also runs the trims of
// cluster/routing/limits/trim_job.hpp, which need such a dispatcher too.
#pragma once

#include "actors/dispatch/dispatcher.hpp"
#include "cluster/schedule/scheduler.hpp"

namespace prometheus {
class Registry;
}

namespace burrow::schedules {

struct scheduler_options {
  dispatcher_options dispatcher; ///< without `deliver`
  std::function<account_terms(const tenant_id&)> terms_of;
  std::shared_ptr<prometheus::Registry> registry;
};

/// Understands schedules_notice and overflow_notice from the replicas. Exits if its dispatcher does.
[[nodiscard]] caf::actor spawn_scheduler(caf::actor_system& system, scheduler_options options);
/// Adds the metrics burrow_schedule_* without starting a scheduler, for the list of all metrics.
void register_metrics(prometheus::Registry& registry);

} // namespace burrow::schedules
