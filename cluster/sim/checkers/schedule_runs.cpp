#include "cluster/sim/checkers/schedule_runs.hpp"

#include "cluster/sim/history.hpp"

#include <algorithm>

namespace burrow::sim {

bool schedule_runs::logged(const state_hashes::told& entry, findings& found) {
  if (entry.command.queue.tenant != timed_tenant) return false;
  const auto* const change = std::get_if<queue::change_schedule>(&entry.command.what);
  if (const auto* const done = std::get_if<queue::done_reply>(&entry.reply);
      change != nullptr && done != nullptr && done->problem == errc::ok) {
    expectation& state = schedules_[change->run.name];
    if (change->action == queue::schedule_action::skip || change->action == queue::schedule_action::postpone)
      advance(state, change->run, change->action == queue::schedule_action::skip, entry.date(), found);
    else
      define(state, *change, entry.date());
    const bool has_failed = change->action == queue::schedule_action::postpone && !change->result.empty();
    if (has_failed && change->run.due <= entry.date()) state.last_attempted = change->run.due;
  }
  const auto* const insert = std::get_if<queue::insert>(&entry.command.what);
  const auto* const reply = std::get_if<queue::insert_reply>(&entry.reply);
  if (insert == nullptr || !insert->scheduled || reply == nullptr ||
      reply->items.at(0).status == queue::insert_status::failed)
    return false;
  const queue::schedule_run& run = *insert->scheduled;
  expectation& state = schedules_[run.name];
  if (run.due <= state.last_sent) found.add("schedules", run.name + " has two messages for one due time");
  state.last_sent = run.due;
  advance(state, run, true, entry.date(), found);
  return true;
}

void schedule_runs::define(expectation& state, const queue::change_schedule& command, instant now) {
  if (command.action == queue::schedule_action::erase) {
    state = {};
    return;
  }
  const bool has_new_timing = command.action != queue::schedule_action::set_paused && command.timing != state.timing;
  if (has_new_timing) {
    state.timing = command.timing;
    state.origin = command.timing.every_s > 0 ? now : instant{0};
  }
  // After a step of the clock backwards, a schedule does not return to the due times that it has passed.
  const instant start = std::max({now, state.origin, state.last_attempted});
  if (has_new_timing || !state.is_running)
    state.due = state.origin + state.interval() * ((start - state.origin) / state.interval() + 1);
  state.is_running = !command.paused;
}

void schedule_runs::advance(expectation& state, const queue::schedule_run& run, bool settles, instant now,
                            findings& found) {
  if (!state.is_running) found.add("schedules", run.name + " ran although it is paused or deleted");
  if (settles && run.due > now) found.add("schedules", run.name + " ran early");
  if (run.due != state.due + state.interval() * static_cast<std::int64_t>(run.missed))
    found.add("schedules", "the messages, skips and misses of " + run.name + " do not add up");
  state.due = settles ? run.due + state.interval() : run.due;
  if (settles) state.last_attempted = run.due;
}

} // namespace burrow::sim
