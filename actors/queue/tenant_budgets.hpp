// The budgets of a node's tenants. Queue actors and dispatchers share them, because a long poll on a partitioned queue
// is held by its dispatcher. Thread-safe.
#pragma once

#include "actors/common/tenant_budget.hpp"
#include "cluster/base/ids.hpp"

#include <memory>
#include <mutex>
#include <unordered_map>

namespace burrow {

class tenant_budgets {
 public:
  explicit tenant_budgets(std::size_t inflight_max = 1000, std::size_t waiters_max = 1000,
                          std::size_t job_waiters_max = 1000)
      : inflight_max_(inflight_max)
      , waiters_max_(waiters_max)
      , job_waiters_max_(job_waiters_max) {}

  /// Returns the same budget for as long as anything holds it or a share of it.
  [[nodiscard]] std::shared_ptr<tenant_budget> of(const tenant_id& tenant);

  /// Counts the long polls that this node's dispatchers hold, for the queue's statistics.
  void add_long_poll(const queue_ref& queue);
  void remove_long_poll(const queue_ref& queue);
  [[nodiscard]] std::size_t long_polls(const queue_ref& queue) const;

 private:
  const std::size_t inflight_max_, waiters_max_, job_waiters_max_;
  mutable std::mutex guard_;
  std::unordered_map<tenant_id, std::weak_ptr<tenant_budget>> budgets_;
  std::size_t sweep_at_ = 0; ///< size of `budgets_` at which unused entries are erased
  std::unordered_map<queue_ref, std::size_t> long_polls_;
};

} // namespace burrow
