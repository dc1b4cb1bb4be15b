#include "cluster/queue/commands/moves/tasks.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::size_t tasks_a_page = 64;

void forget_at(work& w, const queue_state& q, task_record& t, instant at) {
  t.due = at;
  w.state().put(key::forget(at, t.view.id), q.key.substr(1), std::nullopt);
  auto& shard = w.edit_shard();
  ++shard.ended;
  shard.due = earlier(shard.due, at);
}

/// Gives the turn to the oldest redrive that waits, if there is one.
void start_waiting_task(work& w, queue_state& q) {
  if (w.version() < version_task_parts) return;
  for (auto& task : load_tasks(w, q.ref, task_kind::redrive)) {
    if (!task.record.waits) continue;
    task.record.waits = false;
    task.record.paced_us = paced_until(w.now()); // waiting earns no allowance
    set_step(w, q, task.record, w.now());
    q.record.moves.task = task.record.view.id.value;
    return store_task(w, q.ref, task);
  }
}

/// Returns true if it was the queue's running redrive.
bool mark_ended(work& w, queue_state& q, task_record& t, task_state how) {
  t.view.state = how;
  if (t.view.finished == no_instant) t.view.finished = w.now();
  t.waits = t.cancelled = false;
  forget_at(w, q, t, w.now() + (is_purge(t.view.id) ? purge_kept_for : limits::task_kept_max));
  if (q.record.moves.task != t.view.id.value) return false;
  q.record.moves.task = 0;
  q.changed = true;
  return true;
}

void end_task(work& w, queue_state& q, task_record& t, task_state how) {
  if (mark_ended(w, q, t, how)) start_waiting_task(w, q);
}

void erase_tasks_of_kind(work& w, queue_state& q, task_kind kind) {
  for (auto& task : load_tasks(w, q.ref, kind)) {
    if (task.record.view.state == task_state::running) {
      if (!task.record.walked) end_walk(w, q, task.record);
      mark_ended(w, q, task.record, task_state::cancelled);
    }
    erase_task(w, q, task);
  }
}

} // namespace

std::optional<kept_task> load_task(work& w, const queue_ref& of, task_id id) {
  auto bytes = w.state().get(key::task(of, id));
  if (!bytes) return std::nullopt;
  auto read = decode_task(id, *bytes);
  BURROW_ASSERT(read);
  return kept_task{std::move(*read), std::move(*bytes)};
}
void store_task(work& w, const queue_ref& of, const kept_task& t) {
  w.state().put(key::task(of, t.record.view.id), encode(t.record),
                t.stored.empty() ? std::nullopt : std::optional<std::string_view>(t.stored));
}

std::vector<std::string> load_task_ids(work& w, const queue_ref& of, task_id id) {
  const auto bytes = w.state().get(key::task_ids(of, id));
  return bytes ? decode_ids(*bytes).value() : std::vector<std::string>{};
}

std::vector<kept_task> load_tasks(work& w, const queue_ref& of, task_kind kind) {
  const std::uint64_t first = kind == task_kind::purge ? purge_id_bit : 0;
  const auto page = w.state().scan({.from = key::task(of, {first}),
                                    .to = key::task(of, {first + (purge_id_bit - 1)}),
                                    .order = direction::ascending,
                                    .items_max = limits::tasks_per_queue_max});
  std::vector<kept_task> tasks;
  if (!w.ok()) return tasks;
  for (const auto& [key, bytes] : page.items)
    tasks.push_back({decode_task({key::last_number(key)}, bytes).value(), bytes});
  return tasks;
}

void set_step(work& w, const queue_state& q, task_record& t, instant due) {
  const std::string_view name = std::string_view(q.key).substr(1);
  if (due == t.due) return;
  auto& steps = w.edit_shard().steps;
  steps += std::uint64_t{due != no_instant} - std::uint64_t{t.due != no_instant};
  if (t.due != no_instant) w.state().erase(key::step(t.due, t.view.id), name);
  t.due = due;
  if (due != no_instant) w.state().put(key::step(due, t.view.id), std::string(name), std::nullopt);
}
void end_walk(work& w, queue_state& q, task_record& t) {
  set_step(w, q, t, no_instant);
  if (t.has_ids) {
    const std::string key = key::task_ids(q.ref, t.view.id);
    if (const auto ids = w.state().get(key)) w.state().erase(key, *ids);
  }
  t.has_ids = false;
  t.walked = true;
  t.parts.clear();
  t.delegated = false;
}
void erase_task(work& w, queue_state& q, const kept_task& t) {
  w.state().erase(key::task(q.ref, t.record.view.id), t.stored);
  w.state().erase(key::forget(t.record.due, t.record.view.id), std::string_view(q.key).substr(1));
  --w.edit_shard().ended;
  if (is_purge(t.record.view.id)) return;
  --q.record.moves.tasks;
  q.changed = true;
}

void end_if_finished(work& w, queue_state& q, task_record& t) {
  if (t.view.state != task_state::running) return;
  // Without a destination of its own, it goes on with the messages that came from other queues.
  if (t.lacks_queue && t.view.to && !t.walked && !t.delegated) end_walk(w, q, t);
  if (!w.ok() || !t.walked) return;
  if (t.cancelled)
    end_task(w, q, t, task_state::cancelled);
  else if (t.open == 0)
    end_task(w, q, t, t.lacks_queue ? task_state::failed : task_state::done);
}

void cancel(work& w, queue_state& q, task_record& t) {
  if (t.view.state != task_state::running || t.cancelled) return;
  if (t.delegated) {
    t.cancelled = true;
    t.view.finished = w.now();
    return set_step(w, q, t, w.now());
  }
  if (!t.walked) end_walk(w, q, t);
  end_task(w, q, t, task_state::cancelled);
}

void erase_tasks(work& w, queue_state& q) {
  if (q.record.moves.tasks > 0) erase_tasks_of_kind(w, q, task_kind::redrive);
  if (w.version() >= version_task_parts) erase_tasks_of_kind(w, q, task_kind::purge);
}

void task_left(work& w, queue_state& q, task_id task, const settled_moves& moves) {
  if (!w.ok()) return;
  auto t = load_task(w, q.ref, task);
  if (!t) return; // cancelled, and many others since
  task_record& record = t->record;
  BURROW_ASSERT(record.open >= moves.count);
  record.open -= moves.count;
  record.view.moved -= moves.refused;
  record.view.failed += moves.refused;
  record.lacks_queue = record.lacks_queue || moves.refused > 0;
  end_if_finished(w, q, record);
  store_task(w, q.ref, *t);
}

void forget_tasks(work& w, std::size_t floor) {
  if (w.shard_state().ended == 0) return;
  for (bool complete = false; !complete;) {
    const auto page = w.state().scan({.from = std::string(1, key::forget_family),
                                      .to = key::forget({w.now().ms + 1}, {}),
                                      .order = direction::ascending,
                                      .items_max = tasks_a_page});
    for (const auto& [key, name] : page.items) {
      if (!w.ok() || w.budget() <= floor || !w.spend()) return;
      queue_state& q = w.open(key::queue_of(std::string(1, key::queue_family) + name));
      const task_id id{key::last_number(key)};
      auto t = load_task(w, q.ref, id);
      if (!w.ok()) return;
      BURROW_ASSERT(t);
      const auto& r = q.record;
      if (is_purge(id) || (r.messages() == 0 && !r.has_settings() && r.moves.moving == 0)) {
        erase_task(w, q, *t);
        continue;
      }
      w.state().erase(key, name);
      --w.edit_shard().ended;
      forget_at(w, q, t->record, w.now() + limits::task_kept_max);
      store_task(w, q.ref, *t);
    }
    if (!w.ok()) return;
    complete = page.complete;
  }
}

task_view shown(const task_record& t) {
  task_view v = t.view;
  if (t.cancelled) v.state = task_state::cancelled;
  const std::uint64_t handled = v.moved + v.skipped + v.failed;
  v.remaining = v.state == task_state::done || v.remaining < handled ? 0 : v.remaining - handled;
  return v;
}

tasks_answer read_tasks(work& w, const queue_state& q) {
  tasks_answer out;
  for (const auto& task : load_tasks(w, q.ref, task_kind::redrive)) out.items.push_back(shown(task.record));
  std::ranges::reverse(out.items);
  return out;
}

purges_answer read_purges(work& w, const list_purges& query) {
  const std::string family(1, key::purge_family);
  std::string prefix = family;
  if (!query.of.tenant.empty()) prefix += query.of.tenant + '\0';
  if (!query.of.tenant.empty() && !query.of.queue.empty()) prefix += query.of.queue + '\0';
  std::string end = prefix;
  ++end.back();
  const std::string from = std::clamp(family + query.after, prefix, end);
  const auto page =
      w.state().scan({.from = from, .to = end, .order = direction::ascending, .items_max = purges_page_max});
  purges_answer out;
  if (!w.ok()) return out;
  for (const auto& [key, bytes] : page.items) {
    const auto task = decode_task({key::last_number(key)}, bytes).value();
    const std::string name = key.substr(1, key.size() - 1 - sizeof(task_id) - 1);
    if (!task.parent) out.items.push_back({key::queue_of(std::string(1, key::queue_family) + name), shown(task)});
  }
  if (page.items.size() == purges_page_max) out.next = page.items.back().first.substr(1) + '\0';
  return out;
}

task_answer read_task(work& w, const queue_state& q, task_id id) {
  const auto bytes = w.state().get(key::task(q.ref, id));
  return {bytes ? std::optional(shown(decode_task(id, *bytes).value())) : std::nullopt};
}

} // namespace burrow::queue
