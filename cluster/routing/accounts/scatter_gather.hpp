// Operations on an account or on all accounts: lists, their deletion, and an account's usage.
//
// They read every shard that may hold a part: those of the account, or all of them once a shard reports that the
// account is wide. A result is never partial, so one failed read fails the operation.
#pragma once

#include "cluster/placement/route.hpp"
#include "cluster/routing/operation.hpp"

#include <functional>

namespace burrow::gathering {

using result_handler = std::function<void(operation_result)>;
using answer_handler = std::function<void(result<queue::answer>)>;

/// Calls each handler exactly once, and never before the function that took it has returned.
class shard_access {
 public:
  virtual ~shard_access() = default;
  [[nodiscard]] virtual const placement::routing& routing() const = 0;
  virtual void read_shard(shard_id shard, queue::query query, answer_handler then) = 0;
  /// Runs an operation on a queue with all its partitions.
  virtual void run_on_queue(std::shared_ptr<operation> request, result_handler then) = 0;
};

/// Runs list_queues, list_tenants, delete_queues, delete_tenants or read_limits, and calls `done` once. With
/// `after_is_marker`, a list whose `after` does not exist starts from the beginning.
void scatter_gather(shard_access& shards, const operation& request, bool after_is_marker, result_handler done);

} // namespace burrow::gathering
