#include "node/server/setup/schedule_service.hpp"

#include "actors/gateway/access/queue_rights.hpp"
#include "actors/replica/clock_watch.hpp"
#include "actors/scheduler/scheduler_actor.hpp"
#include "cluster/queue/types/retention.hpp"
#include "node/base/node_process.hpp"

#include <caf/all.hpp>

namespace burrow {

schedule_service::schedule_service(caf::actor_system& system, const caf::actor& supervisor,
                                   const gateway_options& gateway, std::shared_ptr<const identity_store> identities) {
  schedules::scheduler_options options;
  options.dispatcher.supervisor = supervisor;
  options.dispatcher.routing = gateway.routing;
  options.dispatcher.forward = gateway.forward;
  options.dispatcher.partitions = gateway.partitions;
  options.registry = gateway.registry;
  options.terms_of = [defaults = gateway.defaults, version = gateway.partitions.version,
                      known = std::move(identities)](const tenant_id& account) {
    schedules::account_terms terms{queue::defaults_under(version->in_force(), defaults)};
    if (const auto owner = known->read([&](const identity::table& all) { return all.named(account); })) {
      apply_bounds(*owner, terms.defaults);
      terms.is_suspended = owner->suspended || owner->deleted;
    }
    return terms;
  };
  scheduler_ = schedules::spawn_scheduler(system, std::move(options));
  // Without it no schedule would run, and nothing would show why.
  scheduler_->attach_functor([](const caf::error& reason) {
    if (reason && reason != caf::exit_reason::user_shutdown)
      end_process({errc::unavailable, "the scheduler exited: " + caf::to_string(reason)});
  });
  caf::anon_send(supervisor, use_scheduler{scheduler_});
  clock_watch_ = spawn_clock_watch(system, {supervisor, read_clocks});
}

schedule_service::~schedule_service() {
  for (const auto& one : {scheduler_, clock_watch_}) caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
}

} // namespace burrow
