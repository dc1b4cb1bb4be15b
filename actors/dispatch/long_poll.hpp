// Counts a request that waits at its dispatcher, in the account's budget, the queue's statistics and burrow_waiters,
// for as long as this object lives.
#pragma once

#include "actors/dispatch/partition_options.hpp"

#include <utility>

namespace burrow {

class long_poll {
 public:
  /// `share` is empty for a stream, which keeps its own between requests.
  long_poll(const partition_options& node, queue_ref queue, budget_share share)
      : budgets_(node.budgets)
      , metrics_(node.metrics)
      , queue_(std::move(queue))
      , share_(std::move(share)) {
    budgets_->add_long_poll(queue_);
    if (metrics_) metrics_->held(held_kind::long_poll, 1);
  }
  ~long_poll() {
    budgets_->remove_long_poll(queue_);
    if (metrics_) metrics_->held(held_kind::long_poll, -1);
  }
  long_poll(const long_poll&) = delete;
  long_poll& operator=(const long_poll&) = delete;

 private:
  std::shared_ptr<tenant_budgets> budgets_;
  std::shared_ptr<actor_metrics> metrics_;
  queue_ref queue_;
  budget_share share_;
};

} // namespace burrow
