#include "node/admin/health/topic_findings.hpp"

#include "cluster/queue/types/subscription.hpp"

#include <fmt/format.h>

#include <map>
#include <string>

namespace burrow {

std::vector<finding> diagnose_full_topics(const queue_list& queues) {
  constexpr std::size_t warning_percent = 80;
  const std::size_t limit = queue::subscriptions_limit(true);
  std::map<queue_ref, std::size_t> subscriptions;
  for (const auto& one : queues)
    if (one.summary().is_delivery_queue) ++subscriptions[queue::source_of(one.ref())];
  std::vector<finding> findings;
  for (const auto& one : queues) {
    const std::size_t count = one.is_topic() ? subscriptions[one.ref()] : 0;
    if (count * 100 < limit * warning_percent) continue;
    const std::string name = one.account + '/' + one.name();
    findings.push_back({severity::warn, "topics", name,
                        fmt::format("the topic has {} of at most {} subscriptions", count, limit),
                        limit < queue::subscriptions_per_topic_max
                            ? "burrow upgrade finalize raises the limit"
                            : "delete those that are no longer used; see burrow subscription list " + name});
  }
  return findings;
}

} // namespace burrow
