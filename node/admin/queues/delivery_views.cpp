#include "node/admin/queues/delivery_views.hpp"

#include "cluster/queue/types/subscription.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/common/stalled_delivery.hpp"
#include "node/admin/queues/queue_survey.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t delivery_findings_max = 10, delivery_events_max = 1000;

/// The arguments of `burrow subscription`.
std::string subscription_arguments(const queue_ref& delivery_queue) {
  const std::string source = queue::source_of(delivery_queue).queue;
  return fmt::format("{}/{} {}", delivery_queue.tenant, source, delivery_queue.queue.substr(source.size() + 1));
}

void add_stranded_findings(const survey& all, std::vector<finding>& findings) {
  std::size_t found = 0;
  for (const auto& queue : *all.queues) {
    if (!queue.is_topic || queue.messages() == 0 || ++found > delivery_findings_max) continue;
    const std::string name = queue.account + '/' + queue.queue;
    findings.push_back(
        {severity::warn, "subscriptions", name,
         fmt::format("is a topic, but holds {} dead letters that no subscription gets", queue.messages()),
         fmt::format("change the rule that sends them, then run burrow queue redrive {} --to QUEUE", name)});
  }
}

bool is_stalled_subscription(const surveyed_queue& queue, instant now) {
  const delivery_flow flow{queue.visible,  queue.blocked, queue.claimed,    queue.oldest,
                           queue.rate_due, queue.minute,  queue.take_paused};
  return queue.is_delivery_queue && queue.looked_into && is_stalled(flow, now);
}

void add_stalled_findings(const survey& all, std::vector<finding>& findings) {
  std::size_t found = 0;
  for (const auto& queue : *all.queues) {
    if (!is_stalled_subscription(queue, all.at) || is_failing(queue, all.at)) continue;
    if (++found > delivery_findings_max) continue;
    const auto arguments = subscription_arguments(queue.ref());
    findings.push_back(
        {severity::warn, "subscriptions", arguments,
         fmt::format("is stalled: messages are due, but are not being sent; its backlog is {}", queue.messages()),
         "burrow subscription show " + arguments});
  }
  if (found > delivery_findings_max)
    findings.push_back({severity::warn, "subscriptions", "subscriptions",
                        fmt::format("{} more are stalled", found - delivery_findings_max),
                        "see the metric burrow_subscription_stalled"});
}

} // namespace

std::string stranded_note(const surveyed_queue& queue) {
  if (!queue.is_topic || queue.messages() == 0) return {};
  return "This topic holds dead letters of other queues, and no subscription gets them. Change the rule that sends "
         "them, and redrive them to an ordinary queue.";
}

bool is_failing(const surveyed_queue& queue, instant now) {
  return queue.is_delivery_queue && queue.delivery.needs_attention(queue.messages(), now);
}

std::string failure_text(const surveyed_queue& queue) {
  const auto& health = queue.delivery;
  if (health.is_gone)
    return fmt::format("was paused at {}, because its receiver responded with 410", at_text(health.last));
  return fmt::format(
      "has been failing since {}, most recently {}", at_text(health.since),
      health.status == 0
          ? "because its URL did not respond, its queue was missing, or its secrets could not be decrypted"
          : fmt::format("with status {}", health.status));
}

std::vector<finding> diagnose_deliveries(const survey& all) {
  std::vector<const surveyed_queue*> failing;
  for (const auto& queue : *all.queues)
    if (is_failing(queue, all.at)) failing.push_back(&queue);
  std::ranges::stable_sort(failing, std::ranges::greater{},
                           [](const surveyed_queue* queue) { return queue->messages(); });
  std::vector<finding> findings;
  for (const surveyed_queue* const queue : failing) {
    if (findings.size() == delivery_findings_max) {
      findings.push_back({severity::warn, "subscriptions", "subscriptions",
                          fmt::format("{} more are failing", failing.size() - delivery_findings_max),
                          "burrow queue list --all --where failing"});
      break;
    }
    const auto arguments = subscription_arguments(queue->ref());
    findings.push_back({severity::warn, "subscriptions", arguments,
                        fmt::format("{}; its backlog is {}", failure_text(*queue), queue->messages()),
                        queue->delivery.is_gone
                            ? "fix the receiver or the URL, then run burrow subscription resume " + arguments
                            : "burrow subscription show " + arguments});
  }
  add_stalled_findings(all, findings);
  add_stranded_findings(all, findings);
  return findings;
}

void delivery_events::observe(const survey& latest) {
  const std::lock_guard lock(mutex_);
  const auto add = [&](const queue_ref& delivery_queue, const std::string& text) {
    if (events_.size() == delivery_events_max) events_.pop_front();
    events_.push_back({latest.at, fmt::format("subscription {} {}", subscription_arguments(delivery_queue), text)});
  };
  std::map<queue_ref, bool> failing;
  for (const auto& queue : *latest.queues) {
    if (!is_failing(queue, latest.at)) continue;
    failing.emplace(queue.ref(), queue.delivery.is_gone);
    const auto known = failing_.find(queue.ref());
    if (known == failing_.end() || known->second != queue.delivery.is_gone) add(queue.ref(), failure_text(queue));
  }
  for (const auto& known : failing_)
    if (!failing.contains(known.first) && latest.find(known.first) != nullptr) add(known.first, "is no longer failing");
  failing_ = std::move(failing);
}

std::vector<cluster_event> delivery_events::all() const {
  const std::lock_guard lock(mutex_);
  return {events_.begin(), events_.end()};
}

} // namespace burrow
