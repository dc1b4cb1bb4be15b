#include "cluster/queue/commands/moves/task_parts.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/commands/moves/hold.hpp"

namespace burrow::queue {
namespace {

/// Each report is a log entry, so a part that makes no progress is polled less often.
constexpr duration part_poll_interval{100}, idle_part_poll_interval{500};

bool must_stop(const task_record& task) { return task.cancelled || (task.lacks_queue && task.view.to); }

redrive start_of_part(work& w, const queue_state& q, const task_record& task) {
  const task_part& part = task.parts.front();
  redrive command;
  command.to = task.view.to;
  command.to_shard = task.to_shard;
  if (task.has_ids) {
    const auto ids = load_task_ids(w, q.ref, task.view.id);
    if (!w.ok()) return command;
    BURROW_ASSERT(part.from < part.until && part.until <= ids.size());
    command.ids.assign(ids.begin() + static_cast<std::ptrdiff_t>(part.from),
                       ids.begin() + static_cast<std::ptrdiff_t>(part.until));
  }
  if (task.view.limit > 0) command.limit = task.view.limit - task.view.moved;
  command.max_per_second = task.view.max_per_second;
  command.fallback.ttl = duration{task.fallback_ttl_ms};
  command.needs_queue = task.needs_queue;
  auto& plan = command.plan.emplace();
  plan.filter = task.filter;
  plan.older_than = task.view.older_than;
  plan.part = part_request{{task.view.id, task.view.started}, part.until, must_stop(task)};
  return command;
}

} // namespace

void finish_partition(work& w, queue_state& q, task_record& task) {
  if (task.parts.empty() || must_stop(task) || is_at_limit(task)) {
    end_walk(w, q, task);
    return end_if_finished(w, q, task);
  }
  // A backup must not contain a part that its copy of the home does not know.
  task.delegated = pass_hold(w);
  set_step(w, q, task, task.delegated ? w.now() : w.now() + part_poll_interval);
}

void apply_report(work& w, queue_state& q, task_record& task, const part_report& report) {
  BURROW_ASSERT(task.delegated && !task.parts.empty());
  // Nor may its copy of the home count work that its copy of the partition has yet to do.
  if (report.shard != task.parts.front().shard || !pass_hold(w))
    return set_step(w, q, task, w.now() + part_poll_interval);
  const part_progress& progress = report.progress;
  const bool exists = progress.id != task_id{};
  if (exists) {
    // The difference may be negative: a move that its target refuses changes from moved to failed.
    task.view.moved += progress.moved - task.reported.moved;
    task.view.skipped += progress.skipped - task.reported.skipped;
    task.view.failed += progress.failed - task.reported.failed;
  }
  const bool is_idle = progress == task.reported && !must_stop(task);
  task.reported = progress;
  // A part that was lost, for example in a rebuild of its shard, starts again with the messages that are left.
  if (report.state == task_state::running && (exists || !is_at_limit(task)))
    return set_step(w, q, task, w.now() + (is_idle ? idle_part_poll_interval : part_poll_interval));
  if (report.state == task_state::cancelled && !must_stop(task)) task.cancelled = true;
  task.lacks_queue = task.lacks_queue || report.state == task_state::failed;
  task.parts.erase(task.parts.begin());
  task.delegated = false;
  task.reported = {};
  finish_partition(w, q, task);
}

look_ahead_answer::part_call call_for_report(work& w, const queue_state& q, const task_record& task) {
  look_ahead_answer::part_call call{task.parts.front().shard, std::nullopt, task.reported.id};
  if (call.part == task_id{})
    call.change = command{q.ref, {}, start_of_part(w, q, task), any_revision};
  else if (must_stop(task))
    call.change = command{q.ref, {}, cancel_task{call.part}, any_revision};
  return call;
}

} // namespace burrow::queue
