#include "node/admin/legacy_tasks/redrive_steps.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Never set in the id of a redrive, which has the time in milliseconds from bit 16 on.
constexpr std::uint64_t last_step_bit = std::uint64_t{1} << 62U;

} // namespace

std::uint64_t step_mark(queue::task_id redrive, bool is_last) { return redrive.value | (is_last ? last_step_bit : 0); }

queue::task_id redrive_of_step(const queue::task_view& step) { return {step.limit & ~last_step_bit}; }

std::vector<queue::task_view> join_steps(std::vector<queue::task_view> tasks) {
  std::vector<queue::task_view> joined;
  for (auto& task : tasks) {
    if (!is_redrive_step(task)) {
      joined.push_back(std::move(task));
      continue;
    }
    const auto later = std::ranges::find(joined, redrive_of_step(task), &queue::task_view::id);
    if (later != joined.end()) {
      later->moved += task.moved;
      later->skipped += task.skipped;
      later->failed += task.failed;
      later->started = task.started;
      if (task.state == queue::task_state::failed && later->state == queue::task_state::done) later->state = task.state;
      continue;
    }
    task.interrupted = task.state == queue::task_state::done && (task.limit & last_step_bit) == 0;
    if (task.interrupted) task.state = queue::task_state::failed;
    task.id = redrive_of_step(task);
    task.limit = 0;
    joined.push_back(std::move(task));
  }
  return joined;
}

} // namespace burrow
