// The home's side of a task with parts. The parts run one after the other, so the task's rate and limit hold for the
// whole queue. The home's leader starts each part, polls it, and logs the responses as reports.
#pragma once

#include "cluster/queue/commands/moves/tasks.hpp"

namespace burrow::queue {

// The caller stores the task.

/// The home's own messages, or those of a part, are done. Passes the turn to the next part, or ends the task.
void finish_partition(work& w, queue_state& q, task_record& task);
/// The step of a task whose turn is with a part.
void apply_report(work& w, queue_state& q, task_record& task, const part_report& report);

/// What the leader has to send to get the next report. Check w.ok().
[[nodiscard]] look_ahead_answer::part_call call_for_report(work& w, const queue_state& q, const task_record& task);

} // namespace burrow::queue
