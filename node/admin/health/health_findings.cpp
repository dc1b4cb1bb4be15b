#include "node/admin/health/health_findings.hpp"

#include "node/admin/common/cluster_names.hpp"
#include "node/admin/health/queue_health.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/survey/queue_selection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace burrow {
namespace {

std::string check_for(health_state state) {
  switch (state) {
  case health_state::delivery_failing:
  case health_state::stalled:
  case health_state::stranded: return "subscriptions";
  case health_state::expiring: return "expiring";
  case health_state::discarded: return "discarded";
  default: return "queues";
  }
}

/// Scripts stop at a warning, so only failures and losses are one. A backlog, a limit or a pause may be intended, as
/// with a worker that runs once an hour. No tenant's queue makes the cluster bad.
severity doctor_severity(health_state state) {
  const bool is_failure = state == health_state::failing || state == health_state::stuck ||
                          state == health_state::results_evicted || state == health_state::parts_stalled;
  return is_failure || check_for(state) != "queues" ? severity::warn : severity::ok;
}

/// Whether another finding has the same cause.
bool is_reported_elsewhere(health_state state, const queue_health& health, const surveyed_queue& queue) {
  switch (state) {
  case health_state::subscription_failing:
  case health_state::subscription_paused:
  case health_state::has_dead_letters:
  case health_state::unknown: return true;
  case health_state::stalled: return health.has(health_state::delivery_failing);
  case health_state::stuck: return health.has(health_state::delivery_failing) || health.has(health_state::stalled);
  case health_state::paused: return queue.summary().is_delivery_queue;
  default: return false;
  }
}

/// The most urgent queue has the lowest value.
std::int64_t finding_order(health_state state, const surveyed_queue& queue) {
  if (state == health_state::discarded) return -queue.summary().discards.unexpected.last.ms;
  if (state == health_state::expiring) return queue.summary().next_expiry.expires.ms;
  return -static_cast<std::int64_t>(queue.messages());
}

finding queue_finding(health_state state, const survey& all, const surveyed_queue& queue) {
  health_text text = explain_health(state, all, queue);
  const std::string check = check_for(state);
  std::string object = queue.summary().is_delivery_queue && check == "subscriptions"
                           ? subscription_arguments(queue.ref())
                           : queue::describe_queue(queue.ref(), queue.summary().is_delivery_queue);
  return {doctor_severity(state), check, std::move(object), std::move(text.cause), std::move(text.next_step)};
}

/// Empty if the survey is current and covers every queue.
std::string survey_gap(const survey& all, std::size_t unknown) {
  if (all.is_old) return "they were last examined at " + at_text(all.at);
  if (!all.complete) return "some shards did not respond";
  return unknown == 0 ? "" : fmt::format("{} of {} have not been examined yet", unknown, all.queues->size());
}

finding unknown_health_finding(const std::string& gap) {
  return {severity::warn, "queues", "queues", "their health is unknown: " + gap, "check again in a few seconds"};
}

} // namespace

std::vector<finding> diagnose_queues(const survey* all, std::size_t named_max) {
  if (all == nullptr) return {unknown_health_finding("they are still being counted")};
  std::map<health_state, std::vector<const surveyed_queue*>> affected;
  std::size_t unknown = 0;
  for (const auto& queue : *all->queues) {
    const queue_health health = judge_queue(*all, queue);
    unknown += health.has(health_state::unknown) ? 1 : 0;
    // `checking` follows every restart, and ends by itself.
    for (const health_state state : health.problems())
      if (state != health_state::checking && !is_reported_elsewhere(state, health, queue))
        affected[state].push_back(&queue);
  }
  std::vector<finding> findings;
  if (const auto gap = survey_gap(*all, unknown); !gap.empty()) findings.push_back(unknown_health_finding(gap));
  for (auto& group : affected) {
    const health_state state = group.first;
    auto& queues = group.second;
    std::ranges::stable_sort(queues, {}, [&](const surveyed_queue* queue) { return finding_order(state, *queue); });
    interleave_accounts(queues);
    for (std::size_t i = 0; i < std::min(queues.size(), named_max); ++i)
      findings.push_back(queue_finding(state, *all, *queues[i]));
    if (queues.size() > named_max)
      findings.push_back({doctor_severity(state), check_for(state), "queues",
                          fmt::format("{} more have the state {}", queues.size() - named_max, health_name(state)),
                          state == health_state::discarded ? "burrow queue list --all --where discarded"
                                                           : "burrow queue list --all --where problem --sort health"});
  }
  return findings;
}

} // namespace burrow
