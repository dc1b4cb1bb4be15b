#include "node/admin/identity/identity_events.hpp"

#include "node/base/node_process.hpp"

#include <spdlog/spdlog.h>

namespace burrow {

void identity_events::note(const std::string& text) {
  spdlog::info("identity: {}", text);
  const std::lock_guard lock(mutex_);
  events_.push_back({read_clocks().wall, text});
  if (events_.size() > kept_max) events_.pop_front();
}

std::vector<cluster_event> identity_events::all() const {
  const std::lock_guard lock(mutex_);
  return {events_.begin(), events_.end()};
}

} // namespace burrow
