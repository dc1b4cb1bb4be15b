// The records of tasks, from their first step until they are forgotten. What a step moves is decided in redrive.cpp.
#pragma once

#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/work.hpp"

#include <algorithm>

namespace burrow::queue {

/// A task and its bytes in the state.
struct kept_task {
  task_record record;
  std::string stored;
};
[[nodiscard]] std::optional<kept_task> load_task(work& w, const queue_ref& of, task_id id);
void store_task(work& w, const queue_ref& of, const kept_task& t);

/// The ids that a task was given, until it has examined them. Check w.ok().
[[nodiscard]] std::vector<std::string> load_task_ids(work& w, const queue_ref& of, task_id id);
/// The purges or the redrives of a queue, oldest first. Check w.ok().
enum class task_kind : std::uint8_t { redrive, purge };
[[nodiscard]] std::vector<kept_task> load_tasks(work& w, const queue_ref& of, task_kind kind);

inline constexpr std::uint64_t us_per_s = 1'000'000;
/// The value of task_record::paced_us for a task whose rate is used up until `at`.
[[nodiscard]] inline std::uint64_t paced_until(instant at) { return static_cast<std::uint64_t>(at.ms) * 1000; }
/// How long so many messages take at the task's rate.
[[nodiscard]] inline std::uint64_t microseconds_for(const task_record& t, std::uint64_t messages) {
  const std::uint64_t rate = std::max<std::uint32_t>(t.view.max_per_second, 1);
  return (messages * us_per_s + rate - 1) / rate;
}
[[nodiscard]] inline bool is_at_limit(const task_record& t) { return t.view.limit > 0 && t.view.moved >= t.view.limit; }

// The caller of these stores the task.
void set_step(work& w, const queue_state& q, task_record& t, instant due);
/// No further message is examined.
void end_walk(work& w, queue_state& q, task_record& t);
/// Ends a running task that has nothing left to examine and no open move.
void end_if_finished(work& w, queue_state& q, task_record& t);
/// A running part is cancelled by the next step; until it has reported, the task counts as the running one.
void cancel(work& w, queue_state& q, task_record& t);

/// Removes a task that has ended.
void erase_task(work& w, queue_state& q, const kept_task& t);
/// Removes all tasks of the queue, including a running one.
void erase_tasks(work& w, queue_state& q);
/// Ended purges, and ended redrives of queues that have nothing else, when their time has come; until the work bound
/// falls to `floor`.
void forget_tasks(work& w, std::size_t floor);

struct settled_moves {
  std::uint64_t count = 0;
  std::uint64_t refused = 0; ///< of these
};
/// Their target has responded to some moves of a task.
void task_left(work& w, queue_state& q, task_id task, const settled_moves& moves);

/// A task as it is shown.
[[nodiscard]] task_view shown(const task_record& t);
[[nodiscard]] tasks_answer read_tasks(work& w, const queue_state& q);
[[nodiscard]] task_answer read_task(work& w, const queue_state& q, task_id id);
[[nodiscard]] purges_answer read_purges(work& w, const list_purges& query);
[[nodiscard]] look_ahead_answer look_ahead_of(work& w, queue_state& q, task_id id);

} // namespace burrow::queue
