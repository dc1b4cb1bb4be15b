#include "actors/queue/shared_monitor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/monitorable_actor.hpp>
#include <caf/send.hpp>
#include <caf/system_messages.hpp>

namespace burrow {

void shared_monitor::monitor(const caf::actor& target, const caf::actor_addr& observer) {
  if (!target) return;
  std::unique_lock lock(mutex_);
  const auto [entry, is_first] = observers_.try_emplace(target.id());
  entry->second.emplace(observer.id(), observer);
  if (!is_first) return;
  lock.unlock(); // an actor that has ended calls the functor at once
  target->attach_functor([self = shared_from_this(), address = target.address()](const caf::error& reason) {
    self->notify(address, reason);
  });
}

void shared_monitor::demonitor(const caf::actor& target, caf::actor_id observer) {
  if (!target) return;
  const std::lock_guard lock(mutex_);
  if (const auto entry = observers_.find(target.id()); entry != observers_.end()) entry->second.erase(observer);
}

void shared_monitor::notify(const caf::actor_addr& target, const caf::error& reason) {
  std::unique_lock lock(mutex_);
  const auto entry = observers_.extract(target.id());
  lock.unlock();
  if (entry.empty()) return;
  for (const auto& [id, address] : entry.mapped())
    if (const auto observer = caf::actor_cast<caf::actor>(address))
      caf::anon_send(observer, caf::down_msg{target, reason});
}

} // namespace burrow
