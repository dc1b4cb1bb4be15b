#include "actors/gateway/server/recent_settings.hpp"

namespace burrow {

std::shared_ptr<const queue::settings_answer> recent_settings::find(const queue_ref& queue, time now) const {
  const std::lock_guard lock{mutex_};
  const auto at = all_.find(queue);
  return at == all_.end() || at->second.until <= now ? nullptr : at->second.what;
}

void recent_settings::keep(const queue_ref& queue, const queue::settings_answer& what, time now) {
  if (what.revision == 0) return forget(queue);
  auto made = std::make_shared<queue::settings_answer>(what);
  std::erase_if(made->value.properties,
                [](const auto& one) { return one.first.size() + one.second.size() > property_bytes_max; });
  const std::lock_guard lock{mutex_};
  if (all_.size() >= queues_max) {
    std::erase_if(all_, [&](const auto& one) { return one.second.until <= now; });
    if (all_.size() >= queues_max) all_.clear();
  }
  all_.insert_or_assign(queue, entry{std::move(made), now + kept});
}

void recent_settings::forget(const queue_ref& queue) {
  const std::lock_guard lock{mutex_};
  all_.erase(queue);
}

} // namespace burrow
