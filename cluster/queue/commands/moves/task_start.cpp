// The `redrive` command: decides whether a task may start, and stores it. Its steps are in redrive.cpp.
#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/tasks.hpp"
#include "cluster/queue/commands/quota.hpp"
#include "cluster/queue/commands/retries/idempotency.hpp"
#include "cluster/queue/commands/sweep.hpp"
#include "cluster/queue/commands/walk.hpp"
#include "cluster/queue/types/retention.hpp"
#include "cluster/queue/types/shares.hpp"
#include "cluster/queue/types/tasks/stamp.hpp"

#include <algorithm>
#include <utility>

namespace burrow::queue {
namespace {

static_assert(unfinished_tasks_max < limits::tasks_per_queue_max, "a full list has an ended task to forget");

bool starts_purge(const redrive& request) { return request.plan && request.plan->older_than; }
bool starts_part(const redrive& request) { return request.plan && request.plan->part; }
bool is_unfinished(const kept_task& task) { return task.record.view.state == task_state::running; }

/// The task because of which the request is refused, if any. A selective redrive and a part wait instead.
const kept_task* conflicting_task(const std::vector<kept_task>& tasks, const redrive& request) {
  if (starts_part(request) || (request.plan && request.plan->filter.is_selective())) return nullptr;
  const auto found =
      std::ranges::find_if(tasks, [](const kept_task& task) { return is_unfinished(task) && !task.record.cancelled; });
  return found == tasks.end() ? nullptr : &*found;
}

/// A redrive without `to` needs a message that came from another queue. SQS also accepts an empty queue.
errc check_origins(work& w, queue_state& q, const redrive& request) {
  const bool is_empty = (request.plan ? request.plan->expected : q.record.messages()) == 0;
  if (is_empty && request.needs_queue && w.version() >= version_0_5) return errc::ok;
  if (request.plan) return request.plan->lacks_origin ? errc::invalid_parameter : errc::ok;
  if (request.ids.empty()) return q.record.moves.lettered > 0 ? errc::ok : errc::invalid_parameter;
  for (std::size_t n = 0; n < request.ids.size() && w.ok(); ++n) {
    if (!w.spend()) return errc::busy;
    const auto found = find(w, q, chosen_id(request.ids[n]).id);
    if (found && found->item().dead_letter) return errc::ok;
  }
  return errc::invalid_parameter;
}

errc check_task(work& w, queue_state& q, const redrive& request, const std::vector<kept_task>& tasks) {
  if (request.to && !is_name(*request.to)) return errc::invalid_name;
  if (request.to && *request.to == q.ref.queue) return errc::invalid_parameter;
  if (std::cmp_greater_equal(std::ranges::count_if(tasks, is_unfinished), unfinished_tasks_max)) return errc::busy;
  if (starts_purge(request) || starts_part(request)) return errc::ok;
  if (const errc problem = request.to ? errc::ok : check_origins(w, q, request); problem != errc::ok) return problem;
  return admit_queue(w, q, request.fallback);
}

/// One past the last place, or position in the ids, that the task examines on this shard.
std::uint64_t end_of_own_messages(const work& w, const redrive& request) {
  const bool has_parts = request.plan && !request.plan->parts.empty();
  if (!request.ids.empty()) return has_parts ? request.plan->parts.front().from : request.ids.size();
  // A message that arrives later, perhaps for the second time, is not part of the task.
  return starts_part(request) ? request.plan->part->until : w.next_place().value;
}

task_record new_task(work& w, const queue_state& q, const redrive& request) {
  task_record task;
  task.view.id = {w.number() | (starts_purge(request) ? purge_id_bit : 0)};
  task.view.to = request.to;
  task.view.limit = request.limit;
  task.view.max_per_second = request.max_per_second;
  task.view.started = w.now();
  task.view.remaining = request.plan ? request.plan->expected : q.record.messages();
  if (!request.ids.empty()) task.view.remaining = request.ids.size();
  if (request.limit > 0) task.view.remaining = std::min(task.view.remaining, request.limit);
  task.to_shard = request.to_shard;
  task.needs_queue = request.needs_queue && w.version() >= version_existence;
  task.fallback_ttl_ms = bounded_ttl(std::nullopt, request.fallback.ttl).count();
  task.has_ids = !request.ids.empty();
  task.until = end_of_own_messages(w, request);
  // The first message may move at once, except in a part: the previous partition has just used the rate.
  task.paced_us = paced_until(w.now()) - (starts_part(request) ? 0 : microseconds_for(task, 1));
  if (!request.plan) return task;
  task.filter = request.plan->filter;
  task.view.older_than = request.plan->older_than;
  task.parts = request.plan->parts;
  if (const auto& part = request.plan->part) {
    task.parent = part->parent;
    task.view.started = part->parent.started;
    if (part->date_offset != date_offset(w))
      task.view.started = std::min(shifted(task.view.started, part->date_offset - date_offset(w)), w.now());
  }
  return task;
}

void schedule_task(work& w, queue_state& q, task_record& task) {
  if (!is_purge(task.view.id)) {
    task.waits = q.record.moves.task != 0;
    if (!task.waits) q.record.moves.task = task.view.id.value;
    ++q.record.moves.tasks;
    q.changed = true;
  }
  if (!task.waits) set_step(w, q, task, w.now());
}

task_reply store_started(work& w, queue_state& q, kept_task& task, const redrive& request) {
  if (starts_part(request) && request.plan->part->cancels) cancel(w, q, task.record);
  store_task(w, q.ref, task);
  return {.problem = errc::ok, .task = shown(task.record)};
}

task_reply start_task(work& w, queue_state& q, const redrive& request) {
  // Expired messages should not be counted.
  const std::size_t for_ids = w.version() >= version_shares ? std::min(w.budget(), request.ids.size()) : 0;
  if (q.exists()) work_off(w, q, (w.budget() - for_ids) / 2);
  if (!w.ok()) return {};
  auto tasks = load_tasks(w, q.ref, starts_purge(request) ? task_kind::purge : task_kind::redrive);
  if (!w.ok()) return {};
  for (auto& task : tasks)
    if (starts_part(request) && task.record.parent == request.plan->part->parent)
      return store_started(w, q, task, request);
  task_reply reply;
  if (const auto* const other = conflicting_task(tasks, request)) {
    reply.problem = errc::task_running;
    reply.task.id = other->record.view.id;
    return reply;
  }
  reply.problem = check_task(w, q, request, tasks);
  if (!w.ok() || reply.problem != errc::ok) return reply;
  kept_task task{new_task(w, q, request), {}};
  // No quota covers purges, so one that has nothing to do is not stored.
  if (starts_purge(request) && !starts_part(request) && !q.exists() && task.record.parts.empty()) {
    task.record.view.state = task_state::done;
    task.record.view.finished = w.now();
    return {.problem = errc::ok, .task = shown(task.record)};
  }
  if (tasks.size() >= limits::tasks_per_queue_max) erase_task(w, q, *std::ranges::find_if_not(tasks, is_unfinished));
  if (task.record.has_ids) w.state().put(key::task_ids(q.ref, task.record.view.id), encode(request.ids), std::nullopt);
  schedule_task(w, q, task.record);
  return store_started(w, q, task, request);
}

} // namespace

task_reply run(work& w, queue_state& q, const redrive& what) {
  if (what.idempotency_key.empty()) return start_task(w, q, what);
  task_reply out;
  auto key = recall(w, q, what.idempotency_key);
  if (!w.ok()) return out;
  if (key.is_repeat) {
    if (key.record->request == what.request_hash && std::holds_alternative<remembered_task>(key.record->answer))
      return repeat_of(*key.record, what);
    out.problem = errc::idempotency_key_reused;
    return out;
  }
  out.problem = reserve(w, q, key, what.bounds, &what.fallback);
  if (out.problem != errc::ok) return out;
  out = start_task(w, q, what);
  if (!w.ok()) return out;
  if (out.problem == errc::ok)
    remember(w, q, key, what.request_hash, remembered_task{out.task.id, out.task.remaining});
  else
    release(w, q, key);
  return out;
}

} // namespace burrow::queue
