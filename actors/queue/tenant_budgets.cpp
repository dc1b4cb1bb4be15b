#include "actors/queue/tenant_budgets.hpp"

#include <algorithm>

namespace burrow {

std::shared_ptr<tenant_budget> tenant_budgets::of(const tenant_id& tenant) {
  const std::lock_guard lock(guard_);
  auto& entry = budgets_[tenant];
  if (auto known = entry.lock()) return known;
  auto budget = std::make_shared<tenant_budget>();
  budget->inflight_max = inflight_max_;
  budget->waiters_max = waiters_max_;
  budget->job_waiters_max = job_waiters_max_;
  entry = budget;
  if (budgets_.size() >= sweep_at_) {
    std::erase_if(budgets_, [](const auto& one) { return one.second.expired(); });
    sweep_at_ = std::max<std::size_t>(64, 2 * budgets_.size());
  }
  return budget;
}

void tenant_budgets::add_long_poll(const queue_ref& queue) {
  const std::lock_guard lock(guard_);
  ++long_polls_[queue];
}

void tenant_budgets::remove_long_poll(const queue_ref& queue) {
  const std::lock_guard lock(guard_);
  const auto found = long_polls_.find(queue);
  if (found != long_polls_.end() && --found->second == 0) long_polls_.erase(found);
}

std::size_t tenant_budgets::long_polls(const queue_ref& queue) const {
  const std::lock_guard lock(guard_);
  const auto found = long_polls_.find(queue);
  return found == long_polls_.end() ? 0 : found->second;
}

} // namespace burrow
