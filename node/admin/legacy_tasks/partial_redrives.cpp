#include "node/admin/legacy_tasks/partial_redrives.hpp"

#include "actors/text/json_document.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "node/admin/legacy_tasks/redrive_selection.hpp"
#include "node/admin/legacy_tasks/redrive_steps.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <utility>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
using namespace std::chrono_literals;

constexpr auto redrive_poll = 100ms;
/// A shard that elects, or has no room, is asked again for a minute.
constexpr int redrive_tries_max = 600;
/// Of a queue in which nothing fits the others have their turn in between.
constexpr int pages_at_once = 10;

std::string hash_text(const hash128& x) { return fmt::format("{:016x}{:016x}", x.high, x.low); }
codec::redrives_query redrives_of(const queue_ref& queue) { return {hash_of(queue.tenant, queue.queue)}; }

json json_of(const queue::task_view& t) {
  return {{"id", t.id.value},
          {"state", static_cast<int>(t.state)},
          {"moved", t.moved},
          {"skipped", t.skipped},
          {"failed", t.failed},
          {"remaining", t.remaining},
          {"started", t.started.ms},
          {"finished", t.finished.ms},
          {"to", t.to.value_or("")},
          {"rate", t.max_per_second},
          {"interrupted", t.interrupted}};
}

queue::task_view view_of(const json& t) {
  queue::task_view out;
  out.id = {t.value("id", std::uint64_t{0})};
  out.state = static_cast<queue::task_state>(std::clamp(t.value("state", 0), 0, 3));
  out.moved = t.value("moved", std::uint64_t{0});
  out.skipped = t.value("skipped", std::uint64_t{0});
  out.failed = t.value("failed", std::uint64_t{0});
  out.remaining = t.value("remaining", std::uint64_t{0});
  out.started = {t.value("started", std::int64_t{0})};
  out.finished = {t.value("finished", no_instant.ms)};
  if (auto to = t.value("to", std::string{}); !to.empty()) out.to = std::move(to);
  out.max_per_second = t.value("rate", std::uint32_t{0});
  out.interrupted = t.value("interrupted", false);
  return out;
}

/// With what the queue said: the steps are part of their redrive.
queue::tasks_answer all_tasks(std::vector<queue::task_view> of_queue, const json& partial) {
  std::set<std::uint64_t> steps;
  std::set<queue::task_id> reported;
  for (const auto& t : partial) {
    reported.insert(view_of(t).id);
    for (const auto& step : t.value("steps", json::array())) steps.insert(step.get<std::uint64_t>());
  }
  std::erase_if(of_queue, [&](const auto& t) {
    return steps.contains(t.id.value) || (is_redrive_step(t) && reported.contains(redrive_of_step(t)));
  });
  of_queue = join_steps(std::move(of_queue));
  for (const auto& t : partial) of_queue.push_back(view_of(t));
  std::ranges::stable_sort(of_queue, [](const auto& a, const auto& b) { return a.started > b.started; });
  if (of_queue.size() > partial_redrives::shown_max) of_queue.resize(partial_redrives::shown_max);
  return {std::move(of_queue)};
}

} // namespace

struct partial_redrives::task {
  queue_ref queue;
  queue::redrive order;
  queue::task_filter filter;
  queue::task_view shown;
  std::deque<std::uint64_t> steps; ///< the last ones
  std::atomic<bool> cancelled{false};
  // Used only by the queue's job.
  queue_partitions partitions;         ///< at the start
  std::vector<partition_survey> found; ///< at the start: what comes back later is none of it
  std::size_t partition = 0;           ///< the current one; `at`, `walked` and `selected` are of it
  bool by_id = false;
  std::uint64_t total = 0, moved = 0, skipped = 0, failed = 0; ///< without the step under way
  queue::message_cursor at;
  bool walked = false;
  bool step_failed = false; ///< the destination of a step did not exist
  redrive_selection selected;
  redrive_batch batch; ///< of the next step
  std::optional<queue::task_view> step;
  int tries = 0;

  void select(const queue::message& m, instant now) {
    const auto fits = fit_of(m, now, order, filter);
    if (fits == redrive_fit::moves) selected.add(m);
    if (fits == redrive_fit::stays) ++skipped;
  }
  void enter(std::size_t next) {
    partition = next;
    at = {};
    walked = by_id;
    for (const auto& m : std::exchange(found[next].named, {})) select(m, found[next].now);
  }
  [[nodiscard]] shard_id shard() const { return partitions.shards[partition]; }
};

partial_redrives::partial_redrives(job_runner& jobs, const shard_client& shards, clock_source clock, node_id self,
                                   questioner others)
    : jobs_(jobs)
    , shards_(shards)
    , clock_(std::move(clock))
    , self_(self)
    , others_(std::move(others)) {}

std::optional<queue::task_id> partial_redrives::running_task(const queue_ref& queue) {
  auto own = shards_.read_one<queue::tasks_answer>({shards_.home_of(queue), {queue, queue::list_tasks{}}});
  const auto all = all_tasks(std::move(own).value_or(queue::tasks_answer{}).items, ask_all_nodes(redrives_of(queue)));
  const auto found = std::ranges::find(all.items, queue::task_state::running, &queue::task_view::state);
  return found == all.items.end() ? std::nullopt : std::optional{found->id};
}

queue::task_id partial_redrives::next_id(instant now) {
  // No two nodes, and no two lives of one, make the same.
  const auto made = (std::uint64_t{1} << 63) | (static_cast<std::uint64_t>(now.ms) << 16) | ((self_.value & 0xff) << 8);
  last_id_ = std::max(made, last_id_ + 1);
  return {last_id_};
}

std::optional<queue::task_reply> partial_redrives::replay(const queue_ref& queue, const queue::redrive& order) {
  if (order.idempotency_key.empty()) return std::nullopt;
  for (const auto& one : ask_all_nodes(redrives_of(queue))) {
    if (one.value("key", "") != order.idempotency_key) continue;
    if (one.value("request", "") != hash_text(order.request_hash))
      return queue::task_reply{errc::idempotency_key_reused, {}};
    return queue::task_reply{errc::ok, view_of(one), true};
  }
  return std::nullopt;
}

queue::task_reply partial_redrives::start(const queue_partitions& partitions, const queue::redrive& order,
                                          const task_survey& survey) {
  const queue_ref& queue = partitions.name;
  const auto plan = order.plan.value_or(queue::task_plan{});
  // Without a filter it stands in for a task of the queue, and is refused in the same cases.
  if (const auto running = plan.filter.is_selective() ? std::nullopt : running_task(queue)) {
    queue::task_reply refused{errc::task_running, {}};
    refused.task.id = *running;
    return refused;
  }
  if (plan.lacks_origin) return {errc::invalid_parameter, {}};
  auto one = std::make_shared<task>();
  one->queue = queue;
  one->order = order;
  one->order.plan.reset();
  one->filter = plan.filter;
  one->partitions = partitions;
  one->found = survey.partitions;
  one->by_id = !order.ids.empty();
  one->failed = survey.missing_ids.size();
  one->total = (order.limit > 0 ? std::min(plan.expected, order.limit) : plan.expected) + one->failed;
  one->enter(0);
  one->order.ids.clear();
  one->shown.to = order.to;
  one->shown.max_per_second = order.max_per_second;
  const auto now = clock_().wall;
  const std::lock_guard lock(mutex_);
  const auto runs = [](const task_ptr& t) { return t->shown.state == queue::task_state::running; };
  const auto ours =
      std::ranges::count_if(all_, [&](const auto& t) { return runs(t) && t->queue.tenant == queue.tenant; });
  if (std::cmp_greater_equal(ours, running_of_account_max) ||
      std::cmp_greater_equal(std::ranges::count_if(all_, runs), running_max))
    return {errc::busy, {}};
  if (!queues_with_job_.contains(queue)) {
    if (queues_with_job_.size() >= running_max) return {errc::busy, {}}; // a cancelled redrive keeps its job briefly
    if (!jobs_.start([this, queue](job& self) { run(self, queue); })) return {errc::busy, {}};
    queues_with_job_.insert(queue);
  }
  one->shown.id = next_id(now);
  one->shown.started = now;
  one->shown.finished = no_instant;
  one->shown.remaining = one->total;
  all_.push_front(one);
  if (all_.size() > kept_max) {
    const auto last = std::find_if_not(all_.rbegin(), all_.rend(), runs);
    all_.erase(std::next(last).base());
  }
  return {errc::ok, one->shown};
}

json partial_redrives::ask_all_nodes(const codec::admin_query& query) {
  json out = json::array();
  auto all = others_(query);
  all.push_back(reply_to(query));
  for (const auto& text : all)
    if (const auto more = parse_json(text); more.is_array()) out.insert(out.end(), more.begin(), more.end());
  return out;
}

std::string partial_redrives::reply_to(const codec::admin_query& query) {
  const auto* const cancel = std::get_if<codec::cancel_redrive_query>(&query);
  json out = json::array();
  const std::lock_guard lock(mutex_);
  for (const auto& one : all_) {
    const bool wanted =
        cancel != nullptr ? one->shown.id.value == cancel->task : query == codec::admin_query{redrives_of(one->queue)};
    if (!wanted || out.size() == shown_max) continue;
    if (cancel != nullptr && one->shown.state == queue::task_state::running) {
      one->cancelled = true;
      one->shown.state = queue::task_state::cancelled;
      one->shown.finished = clock_().wall;
    }
    out.push_back(json_of(one->shown));
    out.back()["key"] = one->order.idempotency_key;
    out.back()["request"] = hash_text(one->order.request_hash);
    out.back()["steps"] = one->steps;
  }
  return out.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::vector<queue::task_view> partial_redrives::merge(const queue_ref& queue, std::vector<queue::task_view> stored) {
  return all_tasks(std::move(stored), ask_all_nodes(redrives_of(queue))).items;
}

result<queue::task_view> partial_redrives::find_by_steps(const queue_ref& queue, queue::task_id id, bool cancels) {
  const shard_id home = shards_.home_of(queue);
  auto stored = shards_.read_one<queue::tasks_answer>({home, {queue, queue::list_tasks{}}});
  if (!stored) return errc::not_leader;
  for (auto& step : stored->items) {
    if (!cancels || step.state != queue::task_state::running || redrive_of_step(step) != id) continue;
    const auto outcome = shards_.propose_one(home, {queue, {}, queue::cancel_task{step.id}});
    const auto* const reply = outcome ? std::get_if<queue::task_reply>(&*outcome) : nullptr;
    if (reply == nullptr) return errc::unknown_outcome;
    step = reply->task;
  }
  for (auto& one : join_steps(std::move(stored->items)))
    if (one.id == id) return std::move(one);
  return errc::task_not_found;
}

operation_result partial_redrives::read_or_cancel(const operation& request) {
  const auto* const cancel = std::get_if<queue::cancel_task>(&request.what);
  const auto id = cancel != nullptr ? cancel->task : std::get<queue::get_task>(request.what).task;
  const auto find_in = [&](const json& all) -> result<queue::task_view> {
    for (const auto& one : all)
      if (view_of(one).id == id) return view_of(one);
    return errc::task_not_found;
  };
  // The first query also proves that the redrive belongs to this queue.
  auto found = find_in(ask_all_nodes(redrives_of(request.queue)));
  if (!found)
    found = find_by_steps(request.queue, id, cancel != nullptr);
  else if (cancel != nullptr)
    found = find_in(ask_all_nodes(codec::cancel_redrive_query{id.value}));
  operation_result outcome;
  if (!found && found.code() != errc::task_not_found)
    outcome.what = found.error();
  else if (cancel != nullptr)
    outcome.what = found ? queue::task_reply{errc::ok, *found} : queue::task_reply{errc::task_not_found, {}};
  else
    outcome.what = queue::task_answer{found ? std::optional(*found) : std::nullopt};
  return outcome;
}

// ---- the job ----------------------------------------------------------------------------------------------------

std::vector<partial_redrives::task_ptr> partial_redrives::next_round(const queue_ref& queue) {
  std::vector<task_ptr> round;
  const std::lock_guard lock(mutex_);
  for (const auto& one : all_)
    if (one->queue == queue && (one->shown.state == queue::task_state::running || one->step)) round.push_back(one);
  std::ranges::reverse(round);
  if (round.empty()) queues_with_job_.erase(queue);
  return round;
}

void partial_redrives::run(job& self, const queue_ref& queue) {
  do {
    const auto round = next_round(queue);
    if (round.empty()) return;
    for (const auto& one : round)
      if (!self.is_cancelled()) advance(*one);
  } while (self.sleep_for(redrive_poll));
}

void partial_redrives::note(task& one, queue::task_state state) {
  const std::lock_guard lock(mutex_);
  auto& shown = one.shown;
  const auto now = one.step.value_or(queue::task_view{});
  shown.moved = one.moved + now.moved;
  shown.skipped = one.skipped + now.skipped;
  shown.failed = one.failed + now.failed;
  const auto handled = shown.moved + shown.skipped + shown.failed;
  const auto chosen = one.batch.ids.size() + one.selected.size();
  const auto open = chosen - std::min(chosen, now.moved + now.skipped + now.failed);
  shown.remaining = std::max(one.total - std::min(one.total, handled), open);
  if (shown.state != queue::task_state::running || state == queue::task_state::running) return;
  shown.state = state;
  shown.interrupted = one.tries >= redrive_tries_max;
  shown.finished = clock_().wall;
  if (state == queue::task_state::done) shown.remaining = 0;
  spdlog::info("redrive {} of {}/{}: {}, {} moved", queue::text_of(shown.id), one.queue.tenant, one.queue.queue,
               to_string(state), shown.moved);
}

/// Nothing came of it: it is tried again, for a while.
void partial_redrives::put_off(task& one) {
  if (++one.tries < redrive_tries_max) return;
  one.cancelled = true;
  one.step.reset();
  note(one, queue::task_state::failed);
}

void partial_redrives::advance(task& one) {
  using enum queue::task_state;
  if (one.step && !follow_step(one)) return;
  if (one.cancelled) return note(one, cancelled);
  const bool enough = one.order.limit > 0 && one.moved >= one.order.limit;
  while (one.batch.ids.empty() && !enough) {
    if (one.selected.empty() && !one.walked) pick(one);
    one.batch = one.selected.take_batch(one.order, one.filter, one.moved);
    if (!one.batch.ids.empty() || !one.walked || one.partition + 1 == one.partitions.size()) break;
    one.enter(one.partition + 1);
  }
  if (enough || (one.batch.ids.empty() && one.walked)) return note(one, one.step_failed ? failed : done);
  if (!one.batch.ids.empty()) begin_step(one);
}

bool partial_redrives::follow_step(task& one) {
  const auto shard = one.shard();
  const auto id = one.step->id;
  if (one.cancelled) static_cast<void>(shards_.propose_one(shard, {one.queue, {}, queue::cancel_task{id}}));
  const auto found = shards_.read_one<queue::task_answer>({shard, {one.queue, queue::get_task{id}}});
  if (!found) {
    put_off(one);
    return false;
  }
  one.tries = 0;
  if (found->item)
    one.step = *found->item;
  else
    one.cancelled = true; // the queue was deleted with its tasks
  const bool runs = found->item && found->item->state == queue::task_state::running;
  if (!runs) {
    one.moved += one.step->moved;
    one.skipped += one.step->skipped;
    one.failed += one.step->failed;
    // Somebody ended the step: he means all of it.
    if (one.step->state == queue::task_state::cancelled) one.cancelled = true;
    if (one.step->state == queue::task_state::failed) one.step_failed = true;
    one.step.reset();
    one.batch = {};
  }
  note(one, queue::task_state::running);
  return !runs;
}

/// Hidden ones stay, as in every redrive.
void partial_redrives::pick(task& one) {
  for (int pages = 0; pages < pages_at_once && !one.walked && one.selected.size() < limits::redrive_ids_max; ++pages) {
    auto next = one.at;
    const auto page = shards_.read_page(one.partitions.page_query(one.partition, next, limits::list_items_max), next);
    if (!page) return put_off(one);
    for (const auto& m : page->items) {
      if (one.selected.size() == limits::redrive_ids_max) return;
      one.at = queue::message_cursor{m.place};
      const auto& at_start = one.found[one.partition];
      if (m.place > at_start.last) {
        one.walked = true;
        return;
      }
      one.select(m, page->now);
    }
    one.at = next;
    one.walked = next.at_end();
  }
}

void partial_redrives::begin_step(task& one) {
  auto order = one.order;
  order.ids = one.batch.ids;
  order.to = one.batch.to;
  if (order.to) order.to_shard = shards_.home_of({one.queue.tenant, *order.to});
  order.idempotency_key.clear();
  order.bounds = {};
  const bool is_last = one.walked && one.selected.empty() && one.partition + 1 == one.partitions.size();
  order.limit = step_mark(one.shown.id, is_last); // the batch is within the redrive's limit
  const auto done = shards_.propose_one(one.shard(), one.partitions.command(std::move(order)));
  const auto* const reply = done ? std::get_if<queue::task_reply>(&*done) : nullptr;
  if (reply == nullptr) return put_off(one);
  if (reply->problem == errc::task_running) return; // it has its turn when that has ended
  if (reply->problem == errc::invalid_parameter) {
    // None of them is there any more.
    one.failed += one.batch.ids.size();
    one.batch = {};
    return;
  }
  if (reply->problem != errc::ok) return put_off(one);
  one.tries = 0;
  one.step = reply->task;
  if (one.partition > 0) return; // clients see only the tasks of the home, and the ids of other shards may equal them
  const std::lock_guard lock(mutex_);
  one.steps.push_back(reply->task.id.value);
  if (one.steps.size() > shown_max) one.steps.pop_front();
}

} // namespace burrow
