#include "cluster/queue/commands/moves/tasks.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/limits.hpp"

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

void end_task(work& w, queue_state& q, task_record& t, task_state how) {
  t.view.state = how;
  t.view.finished = w.now();
  q.record.moves.task = 0;
  q.changed = true;
  forget_at(w, q, t, w.now() + limits::task_kept_max);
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
}
void erase_task(work& w, queue_state& q, const kept_task& t) {
  w.state().erase(key::task(q.ref, t.record.view.id), t.stored);
  w.state().erase(key::forget(t.record.due, t.record.view.id), std::string_view(q.key).substr(1));
  --w.edit_shard().ended;
  --q.record.moves.tasks;
  q.changed = true;
}

void end_if_finished(work& w, queue_state& q, task_record& t) {
  if (t.view.state != task_state::running) return;
  // Without a destination of its own, it goes on with the messages that came from other queues.
  if (t.lacks_queue && t.view.to && !t.walked) end_walk(w, q, t);
  if (w.ok() && t.walked && t.open == 0) end_task(w, q, t, t.lacks_queue ? task_state::failed : task_state::done);
}

void cancel(work& w, queue_state& q, task_record& t) {
  if (!t.walked) end_walk(w, q, t);
  end_task(w, q, t, task_state::cancelled);
}

void erase_tasks(work& w, queue_state& q) {
  if (q.record.moves.tasks == 0) return;
  const auto page = w.state().scan(all_tasks(q.ref, direction::ascending, limits::tasks_per_queue_max));
  for (const auto& [key, bytes] : page.items) {
    kept_task t{decode_task({key::last_number(key)}, bytes).value(), bytes};
    if (t.record.view.state == task_state::running) cancel(w, q, t.record);
    erase_task(w, q, t);
  }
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
      if (r.messages() == 0 && !r.has_settings() && r.moves.moving == 0) {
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

scan_request all_tasks(const queue_ref& of, direction order, std::size_t count) {
  return {.from = key::task(of, {0}), .to = key::task(of, {~std::uint64_t{0}}), .order = order, .items_max = count};
}

task_view shown(const task_record& t) {
  task_view v = t.view;
  const std::uint64_t handled = v.moved + v.skipped + v.failed;
  v.remaining = v.state == task_state::done || v.remaining < handled ? 0 : v.remaining - handled;
  return v;
}

tasks_answer read_tasks(work& w, const queue_state& q) {
  tasks_answer out;
  const auto page = w.state().scan(all_tasks(q.ref, direction::descending, limits::tasks_per_queue_max));
  for (const auto& [key, bytes] : page.items)
    out.items.push_back(shown(decode_task({key::last_number(key)}, bytes).value()));
  return out;
}

task_answer read_task(work& w, const queue_state& q, task_id id) {
  const auto bytes = w.state().get(key::task(q.ref, id));
  return {bytes ? std::optional(shown(decode_task(id, *bytes).value())) : std::nullopt};
}

} // namespace burrow::queue
