#include "cluster/schedule/scheduler.hpp"

#include <utility>

namespace burrow::schedules {
namespace {

constexpr duration listing_timeout{5'000}, error_pause{500};
/// More stay in the shard's index until a later pass.
constexpr std::size_t waiting_per_account_max = 1000;
/// A pass over a long list of due schedules is followed by a pause of one millisecond for this many.
constexpr std::size_t listed_per_ms = 10;

/// Whether the request may succeed in a moment, or may have succeeded. That says nothing about the schedule.
bool is_transient(errc problem) {
  return problem == errc::not_leader || problem == errc::busy || problem == errc::transferring ||
         problem == errc::unknown_outcome || problem == errc::session_lost || problem == errc::draining ||
         problem == errc::timed_out || problem == errc::quota_contended || problem == errc::unavailable;
}

errc problem_of_outcome(const operation_result& outcome) {
  if (const auto* const failure = outcome.failed()) return failure->code;
  if (const auto* const done = std::get_if<queue::done_reply>(&outcome.what)) return done->problem;
  const auto* const inserted = std::get_if<queue::insert_reply>(&outcome.what);
  if (inserted == nullptr || inserted->items.size() != 1) return errc::unknown_outcome;
  return inserted->problem != errc::ok ? inserted->problem : inserted->items.front().problem;
}

} // namespace

void scheduler::shard_is_due(shard_id shard, duration now) {
  for (; !failed_.empty() && failed_.front().first <= now; failed_.pop_front()) known_.erase(failed_.front().second);
  shard_listing& listing = shards_[shard];
  if (now < listing.next_at) return;
  listing.items = 0;
  list(shard, {}, now);
}

void scheduler::list(shard_id shard, queue::list_due_schedules query, duration now) {
  shard_listing& listing = shards_[shard];
  listing.number = ++last_number_;
  listing.next_at = now + listing_timeout;
  effects_.listings.push_back({listing.number, shard, query});
}

void scheduler::listed(std::uint64_t number, const queue::due_schedules_answer* page, duration now) {
  const auto found = std::ranges::find(shards_, number, [](const auto& entry) { return entry.second.number; });
  if (found == shards_.end()) return;
  shard_listing& listing = found->second;
  listing.number = 0;
  listing.items += page != nullptr ? page->items.size() : 0;
  listing.next_at = now + duration{static_cast<std::int64_t>(listing.items / listed_per_ms)};
  if (page == nullptr) return;
  for (const auto& item : page->items) {
    auto& waiting = accounts_[item.queue.tenant].waiting;
    if (waiting.size() < waiting_per_account_max && known_.emplace(item.queue, item.name).second)
      waiting.emplace_back(item.queue, item.name);
    update_turn(item.queue.tenant);
  }
  if (page->more) list(found->first, {page->items.back().at, page->items.back().revision}, now);
}

/// Puts the account at the end of the line if it can start a run, and forgets it if it has nothing to do.
void scheduler::update_turn(const tenant_id& tenant) {
  account& state = accounts_.at(tenant);
  if (state.waiting.empty() && state.running == 0) {
    accounts_.erase(tenant);
  } else if (!state.has_turn && !state.waiting.empty() && state.running < running_per_account_max) {
    state.has_turn = true;
    turns_.push_back(tenant);
  }
}

scheduler_effects scheduler::take_effects() {
  while (running_.size() < running_max && !turns_.empty()) {
    const tenant_id tenant = std::move(turns_.front());
    turns_.pop_front();
    account& state = accounts_.at(tenant);
    task current{std::move(state.waiting.front()), nullptr};
    state.waiting.pop_front();
    state.has_turn = false;
    ++state.running;
    update_turn(tenant);
    operation read;
    read.queue = current.name.first;
    read.what = queue::list_schedules{.name = current.name.second, .with_messages = true};
    send(std::move(current), std::move(read));
  }
  return std::exchange(effects_, {});
}

void scheduler::send(task current, operation next) {
  current.sent = std::make_shared<operation>(std::move(next));
  effects_.requests.push_back({++last_number_, current.sent});
  running_.emplace(last_number_, std::move(current));
}

void scheduler::completed(std::uint64_t number, const operation_result& outcome, duration now) {
  auto node = running_.extract(number);
  if (node.empty()) return;
  task& current = node.mapped();
  if (const auto* const found = std::get_if<queue::schedules_answer>(&outcome.what))
    return on_read(std::move(current), *found);
  const errc problem = problem_of_outcome(outcome);
  if (problem == errc::etag_mismatch || problem == errc::schedule_not_found) return finish(current);
  if (std::holds_alternative<queue::insert>(current.sent->what)) return on_insert(std::move(current), problem, now);
  if (problem != errc::ok) return finish_after_error(current, now);
  count_change(current);
  finish(current);
}

void scheduler::on_read(task current, const queue::schedules_answer& found) {
  if (found.items.empty()) return finish(current);
  const queue::schedule& item = found.items.front();
  // The listing may be older than the last run.
  if (item.paused || !item.message || std::max(item.due, item.retry_at) > found.now) return finish(current);
  operation planned = plan_run(item, found.now, find_zone_);
  current.late = found.now - run_of(planned).due;
  if (auto* const insert = std::get_if<queue::insert>(&planned.what)) {
    const account_terms terms = terms_of_(item.queue.tenant);
    insert->fallback = terms.defaults;
    if (terms.is_suspended) planned = report_refusal(planned, "account-suspended");
  }
  send(std::move(current), std::move(planned));
}

void scheduler::on_insert(task current, errc problem, duration now) {
  if (is_transient(problem)) return finish_after_error(current, now);
  if (problem != errc::ok) {
    operation report = report_refusal(*current.sent, problem == errc::already_exists ? "" : to_string(problem));
    return send(std::move(current), std::move(report));
  }
  effects_.attempts.push_back({run_result::sent, current.late});
  effects_.missed += run_of(*current.sent).missed;
  finish(current);
}

void scheduler::count_change(const task& current) {
  const auto& command = std::get<queue::change_schedule>(current.sent->what);
  effects_.missed += command.run.missed;
  if (command.action == queue::schedule_action::skip)
    effects_.attempts.push_back({run_result::skipped});
  else if (!command.result.empty())
    effects_.attempts.push_back(
        {command.result == unknown_zone_result ? run_result::unknown_time_zone : run_result::refused});
}

void scheduler::finish(const task& current) {
  const tenant_id& tenant = current.name.first.tenant;
  known_.erase(current.name);
  --accounts_.at(tenant).running;
  update_turn(tenant);
}

void scheduler::finish_after_error(const task& current, duration now) {
  finish(current);
  known_.insert(current.name);
  failed_.emplace_back(now + error_pause, current.name);
}

} // namespace burrow::schedules
