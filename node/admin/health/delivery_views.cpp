#include "node/admin/health/delivery_views.hpp"

#include "cluster/queue/types/subscription.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/survey/survey.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

constexpr std::size_t delivery_events_max = 1000;

std::string_view obstacle_text(delivery_obstacle obstacle) {
  switch (obstacle) {
  case delivery_obstacle::missing_queue: return "its queue was missing";
  case delivery_obstacle::unreadable_secrets: return "its secrets could not be decrypted";
  case delivery_obstacle::forbidden_url: return "the node's settings did not allow its URL";
  case delivery_obstacle::silent_url: break;
  }
  return "its URL did not respond";
}

} // namespace

std::string subscription_arguments(const queue_ref& delivery_queue) {
  const std::string source = queue::source_of(delivery_queue).queue;
  return fmt::format("{}/{} {}", delivery_queue.tenant, source, delivery_queue.queue.substr(source.size() + 1));
}

std::string stranded_note(const surveyed_queue& queue) {
  if (!queue.is_topic() || queue.messages() == 0) return {};
  return "This topic holds dead letters of other queues, and no subscription gets them. Change the rule that sends "
         "them, and redrive them to an ordinary queue.";
}

bool is_failing(const surveyed_queue& queue, instant now) {
  return queue.summary().is_delivery_queue && queue.summary().delivery.needs_attention(queue.messages(), now);
}

std::string failure_text(const surveyed_queue& queue) {
  const auto& health = queue.summary().delivery;
  if (health.is_gone)
    return fmt::format("was paused at {}, because its receiver responded with 410", at_text(health.last));
  const std::string since = "has been failing since " + at_text(health.since);
  if (health.status != 0) return fmt::format("{}, most recently with status {}", since, health.status);
  const auto& target = queue.settings.target;
  return target ? fmt::format("{}, most recently because {}", since, obstacle_text(target->obstacle)) : since;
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
    failing.emplace(queue.ref(), queue.summary().delivery.is_gone);
    const auto known = failing_.find(queue.ref());
    if (known == failing_.end() || known->second != queue.summary().delivery.is_gone)
      add(queue.ref(), failure_text(queue));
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
