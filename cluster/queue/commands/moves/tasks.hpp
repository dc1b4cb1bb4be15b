// The records of tasks, from their first step until they are forgotten. What a step moves is decided in redrive.cpp.
#pragma once

#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// A task and its bytes in the state.
struct kept_task {
  task_record record;
  std::string stored;
};
[[nodiscard]] std::optional<kept_task> load_task(work& w, const queue_ref& of, task_id id);
void store_task(work& w, const queue_ref& of, const kept_task& t);

// The caller of these stores the task.
void set_step(work& w, const queue_state& q, task_record& t, instant due);
/// No further message is examined.
void end_walk(work& w, queue_state& q, task_record& t);
/// Ends a running task that has nothing left to examine and no open move.
void end_if_finished(work& w, queue_state& q, task_record& t);
void cancel(work& w, queue_state& q, task_record& t);

/// Removes a task that has ended.
void erase_task(work& w, queue_state& q, const kept_task& t);
/// Removes all tasks of the queue, including a running one.
void erase_tasks(work& w, queue_state& q);
/// Ended tasks of queues that have nothing else, when their time has come; until the work bound falls to `floor`.
void forget_tasks(work& w, std::size_t floor);

struct settled_moves {
  std::uint64_t count = 0;
  std::uint64_t refused = 0; ///< of these
};
/// Their target has responded to some moves of a task.
void task_left(work& w, queue_state& q, task_id task, const settled_moves& moves);

/// The tasks of a queue, the oldest first or last.
[[nodiscard]] scan_request all_tasks(const queue_ref& of, direction order, std::size_t count);
/// A task as it is shown.
[[nodiscard]] task_view shown(const task_record& t);
[[nodiscard]] tasks_answer read_tasks(work& w, const queue_state& q);
[[nodiscard]] task_answer read_task(work& w, const queue_state& q, task_id id);
[[nodiscard]] look_ahead_answer look_ahead_of(work& w, queue_state& q, task_id id);

} // namespace burrow::queue
