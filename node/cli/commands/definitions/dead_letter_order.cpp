#include "node/cli/commands/definitions/dead_letter_order.hpp"

#include "cluster/queue/types/queue_limits.hpp"
#include "node/cli/commands/definitions/kept_settings.hpp"

namespace burrow {
namespace {

/// The number of dead-letter rules that lead on from a queue. A loop counts as one more than is allowed.
std::size_t dead_letter_hops(const queue_definitions& queues, std::string name) {
  std::size_t hops = 0;
  for (auto link = queues.find(name); link != queues.end() && hops <= limits::dead_letter_hops_max; ++hops) {
    const auto rule = link->second.value("dead_letter", definitions::json());
    if (rule.is_null()) break;
    link = queues.find(name.replace(name.find('/') + 1, std::string::npos, rule.at("queue").get<std::string>()));
  }
  return hops;
}

} // namespace

std::multimap<std::size_t, std::string> queues_by_hops(const queue_definitions& current,
                                                       const queue_definitions& wanted, const apply_plan& plan) {
  auto resulting = current;
  for (const auto& step : plan.steps)
    if (step.kind == "queue" && step.action == "delete") resulting.erase(step.name);
  apply_plan unused;
  for (const auto& [name, settings] : wanted)
    resulting[name] = current.contains(name) ? with_kept_settings(name, current.at(name), settings, unused) : settings;
  std::multimap<std::size_t, std::string> by_hops;
  for (const auto& entry : wanted) by_hops.emplace(dead_letter_hops(resulting, entry.first), entry.first);
  return by_hops;
}

} // namespace burrow
