// A redrive of a part of a queue: of the dead letters that came from one queue, or for one reason. The queue itself
// moves all of its messages or those that are named, so the node picks them out and names them, some at a time
// (node/admin/tasks/partial_redrives.hpp). Such a task is shown and ended like any other, by every node.
#pragma once

#include "actors/common/operation.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace burrow {

/// Goes with redrive, list_tasks, get_task and cancel_task.
struct partial_redrive {
  std::string from, reason;            ///< empty: any; reason none: those that are no dead letters
  bool dry_run = false;                ///< only count
  std::vector<std::string> patterns;   ///< of the key: a dead letter from a queue outside them has no origin
  std::vector<queue::task_view> tasks; ///< of list_tasks: what the queue has said
  // What a dry run found.
  std::uint64_t messages = 0, skipped = 0;
  bool exact = true;
};

/// The queue counts its tasks from 1.
[[nodiscard]] constexpr bool is_partial(queue::task_id id) { return id.value >> 63 != 0; }

/// No single shard can redrive a partitioned queue. If `outcome` says so, sets `part` and returns true: the same
/// operation is to be submitted again, and the node then runs it partition after partition.
[[nodiscard]] inline bool hand_redrive_to_node(std::shared_ptr<partial_redrive>& part,
                                               const operation_result& outcome) {
  const auto* const reply = std::get_if<queue::task_reply>(&outcome.what);
  if (part || reply == nullptr || reply->problem != errc::partitioned) return false;
  part = std::make_shared<partial_redrive>();
  return true;
}

/// Carries one out. `done` is called exactly once, from any thread.
using partial_redriver =
    std::function<void(const std::shared_ptr<operation>& what, const std::shared_ptr<partial_redrive>& part,
                       std::function<void(operation_result)> done)>;

} // namespace burrow
