#include "cluster/sim/checkers/job_promises.hpp"

#include "cluster/sim/history.hpp"

#include <algorithm>

namespace burrow::sim {
namespace {

/// Without jitter. These messages have no ttl that could shorten it.
duration least_back_off(const queue::queue_rules& rules, std::uint32_t attempt) {
  const std::int64_t longest_s = rules.retry_delay_max_s.value_or(3600);
  std::int64_t delay_s = std::max<std::int64_t>(rules.retry_delay_s.value_or(0), 1);
  for (std::uint32_t n = 1; n < attempt && delay_s < longest_s; ++n) delay_s *= 2;
  return std::chrono::seconds(std::min(delay_s, longest_s));
}

void add_job_finding(findings& found, const state_hashes::told& entry, const std::string& text) {
  found.add("jobs", "index " + std::to_string(entry.index.value) + " in " + entry.command.queue.queue + ": " + text);
}

} // namespace

void job_promises::logged(const state_hashes::told& entry, findings& found) {
  if (entry.date_offset != date_offset_) note_date_step(entry);
  if (entry.command.queue.tenant != jobs_tenant) return;
  job_queue& state = queues_[entry.command.queue.queue];
  if (const auto* const settings = std::get_if<queue::settings_reply>(&entry.reply))
    note_settings(state, settings->value.rules);
  else if (const auto* const batch = std::get_if<queue::insert>(&entry.command.what))
    note_insert(state, entry, *batch);
  else if (std::holds_alternative<queue::take>(entry.command.what))
    check_take(state, entry, found);
  else if (std::holds_alternative<queue::settle>(entry.command.what))
    check_outcomes(state, entry, found);
  else if (std::holds_alternative<queue::purge>(entry.command.what))
    state.group_returns.clear();
}

/// A message whose date has come stays visible, even if the date is then set back.
void job_promises::note_date_step(const state_hashes::told& entry) {
  const instant date_before_step = entry.at + date_offset_;
  for (auto& [name, state] : queues_)
    for (auto& [at, one] : state.jobs)
      if (one.due_date != no_instant && one.due_date <= date_before_step) one.not_before = no_instant;
  date_offset_ = entry.date_offset;
}

void job_promises::note_settings(job_queue& state, const queue::queue_rules& next) {
  const auto& before = state.rules;
  if (before.rate != next.rate || before.rate_period_s != next.rate_period_s || before.rate_burst != next.rate_burst)
    state.takes.clear();
  if (before != next)
    for (auto& [at, one] : state.jobs) one.back_off_ends = no_instant;
  if (before != next) state.group_returns.clear();
  state.rules = next;
}

void job_promises::note_insert(job_queue& state, const state_hashes::told& entry, const queue::insert& command) {
  const auto& results = std::get<queue::insert_reply>(entry.reply).items;
  for (std::size_t n = 0; n < results.size(); ++n) {
    if (results[n].problem != errc::ok) continue;
    job& one = state.jobs[results[n].place];
    const auto& item = command.items[n];
    const instant due = item.due ? std::max(*item.due, entry.at) : entry.at + item.hide.value_or(duration{0});
    if (command.waits_for_claim && one.claim_ends > entry.at)
      one = {std::max(one.claim_ends, due), no_instant, due, one.claim_ends};
    else
      one = {due, no_instant, no_instant, no_instant, 0, item.due ? due + entry.date_offset : no_instant};
  }
}

void job_promises::check_take(job_queue& state, const state_hashes::told& entry, findings& found) {
  const auto& rules = state.rules;
  const auto& taken = std::get<queue::take_reply>(entry.reply).items;
  for (const auto& item : taken) {
    instant& group_return = state.group_returns[item.attributes.group];
    if (entry.at < group_return)
      add_job_finding(found, entry, "group " + item.attributes.group + " delivers too early");
    if (rules.has_group_rate()) group_return = entry.at + duration{1000 / rules.group_rate.value_or(1)}; // no burst
    job& one = state.jobs[item.place];
    const bool is_due_by_date = one.due_date != no_instant && one.due_date <= entry.date();
    if (!is_due_by_date && entry.at < std::max(one.not_before, one.back_off_ends))
      add_job_finding(found, entry, "message " + std::to_string(item.place.value) + " is taken too early");
    const instant back_off_ends = item.hidden_until + least_back_off(rules, item.claims);
    one = {item.hidden_until, rules.has_back_off() ? back_off_ends : no_instant, no_instant, item.hidden_until,
           item.claims};
    // After its last attempt it has no back-off, and a change of the rule may keep it in the queue.
    if (rules.dead_letter && item.claims >= rules.dead_letter->max_claims) one.back_off_ends = no_instant;
  }
  if (taken.empty() || !rules.has_rate()) return;
  state.takes.emplace_back(entry.at, taken.size());
  const std::uint64_t period_ms = std::uint64_t{1000} * rules.rate_period_s.value_or(1);
  std::uint64_t count = 0;
  for (auto first = state.takes.rbegin(); first != state.takes.rend(); ++first) {
    count += first->second;
    const auto interval_ms = static_cast<std::uint64_t>((entry.at - first->first).count());
    if (count > rules.burst() + interval_ms * rules.rate.value_or(0) / period_ms)
      return add_job_finding(found, entry, std::to_string(count) + " taken in " + std::to_string(interval_ms) + " ms");
  }
}

void job_promises::check_outcomes(job_queue& state, const state_hashes::told& entry, findings& found) {
  const auto& reports = std::get<queue::settle>(entry.command.what).targets;
  const auto& results = std::get<queue::targets_reply>(entry.reply).items;
  for (std::size_t n = 0; n < results.size(); ++n) {
    const auto& result = results[n];
    if (!result.item) continue;
    job& one = state.jobs[result.item->place];
    const bool is_gone = result.state == queue::settled_state::deleted || result.state == queue::settled_state::dead;
    if (is_gone && one.rerun_at != no_instant) add_job_finding(found, entry, "a replacement is lost");
    const bool retries = reports[n].outcome == queue::job_outcome::retry;
    const duration delay = reports[n].after.value_or(retries ? least_back_off(state.rules, one.attempt) : duration{0});
    instant& group_return = state.group_returns[result.item->attributes.group];
    if (reports[n].outcome == queue::job_outcome::release && state.rules.holds_groups())
      group_return = std::max(group_return, entry.at + delay);
    one = {one.rerun_at != no_instant ? one.rerun_at : entry.at + delay, no_instant, no_instant, no_instant};
    if (is_gone) state.jobs.erase(result.item->place);
  }
}

} // namespace burrow::sim
