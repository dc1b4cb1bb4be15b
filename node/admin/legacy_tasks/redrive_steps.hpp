// The steps of a redrive are the only trace that it leaves in the queue. Version 5 has no field for their owner, so a
// step carries the redrive's id as its `limit`. No client can set such a limit, and no step reaches it. Pure.
#pragma once

#include "actors/gateway/api/partial_redrive.hpp"

namespace burrow {

/// `is_last`: the redrive has nothing left to do after this step.
[[nodiscard]] std::uint64_t step_mark(queue::task_id redrive, bool is_last);
[[nodiscard]] inline bool is_redrive_step(const queue::task_view& task) { return is_partial({task.limit}); }
[[nodiscard]] queue::task_id redrive_of_step(const queue::task_view& step);

/// Replaces the steps in a list of tasks, newest first, by the redrives that they belong to. For redrives that no node
/// reports: such a redrive is done only if its last step is.
[[nodiscard]] std::vector<queue::task_view> join_steps(std::vector<queue::task_view> tasks);

} // namespace burrow
