#include "node/admin/queues/queue_findings.hpp"

#include "node/admin/common/shard_client.hpp"
#include "node/admin/doctor/partition_doctor.hpp"
#include "node/admin/health/health_findings.hpp"
#include "node/admin/health/reference_findings.hpp"
#include "node/admin/health/topic_findings.hpp"
#include "node/admin/survey/queue_selection.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace burrow {
namespace {

/// Counts the paused items of one kind, and keeps the first names.
class paused_items {
 public:
  void add(std::string name) {
    ++count_;
    names_.insert(std::move(name));
    if (names_.size() > listed_max) names_.erase(std::prev(names_.end()));
  }

  void report(std::string_view noun, bool is_complete, std::vector<finding>& findings) const {
    if (count_ == 0) return;
    findings.push_back(
        {severity::ok, "paused", *names_.begin(),
         fmt::format("{}s that are paused, as after a restore: {}{} ({}{})", noun, is_complete ? "" : "at least ",
                     count_, fmt::join(names_, ", "), count_ > names_.size() ? ", ..." : ""),
         fmt::format("see burrow {0} list; to resume them, run burrow {0} resume --all", noun)});
  }

 private:
  static constexpr std::size_t listed_max = 5;
  std::size_t count_ = 0;
  std::set<std::string> names_;
};

/// One finding for each kind. A pause may be intended, so it does not change the exit code.
std::vector<finding> diagnose_pauses(const shard_client& shards, const queue_list& queues) {
  constexpr std::size_t scheduled_queues_max = 2000;
  paused_items paused_subscriptions, paused_schedules;
  std::vector<const surveyed_queue*> scheduled;
  for (const auto& one : queues) {
    if (one.settings.take_paused && one.summary().is_delivery_queue)
      paused_subscriptions.add(one.account + '/' + one.name());
    if (one.summary().schedules > 0) scheduled.push_back(&one);
  }
  interleave_accounts(scheduled);
  std::vector<shard_read> queries;
  for (const auto* const one : scheduled)
    if (queries.size() < scheduled_queues_max) queries.push_back({one->shard, {one->ref(), queue::list_schedules{}}});
  const bool all_replied = shards.read(queries, [&](std::size_t, answer_effect& reply) {
    const auto* const page = std::get_if<queue::schedules_answer>(&*reply.outcome);
    if (page == nullptr) return;
    for (const auto& item : page->items)
      if (item.paused && !item.is_held)
        paused_schedules.add(fmt::format("{}/{} {}", item.queue.tenant, item.queue.queue, item.name));
  });
  std::vector<finding> findings;
  paused_subscriptions.report("subscription", true, findings);
  paused_schedules.report("schedule", all_replied && queries.size() < scheduled_queues_max, findings);
  return findings;
}

void add_policy_finding(const queue_list& queues, std::vector<finding>& findings) {
  const auto has_deny = [](const surveyed_queue& one) {
    return one.summary().has_settings && one.settings.has_deny_policy;
  };
  const auto first = std::ranges::find_if(queues, has_deny);
  if (first == queues.end()) return;
  std::string text = "its Policy has a Deny statement, which denies nothing because policies are not evaluated";
  if (const auto others = std::ranges::count_if(queues, has_deny) - 1; others > 0)
    text += "; the same applies to " + std::to_string(others) + " more";
  findings.push_back({severity::warn, "policies", first->account + '/' + first->name(), std::move(text),
                      "restrict the roles and queue patterns of the keys, then remove the statement"});
}

} // namespace

std::vector<finding> diagnose_survey(const shard_client& shards, const survey* all) {
  auto findings = diagnose_queues(all);
  if (all == nullptr) return findings;
  add_policy_finding(*all->queues, findings);
  std::ranges::move(diagnose_pauses(shards, *all->parts), std::back_inserter(findings));
  std::vector<partitioned_queue> partitioned;
  for (const auto& one : *all->queues)
    if (one.is_partitioned()) partitioned.push_back({one.ref(), one.summary().partitions, one.summary().keyed});
  std::ranges::move(diagnose_partitions(partitioned), std::back_inserter(findings));
  std::ranges::move(diagnose_full_topics(*all->queues), std::back_inserter(findings));
  std::ranges::move(diagnose_references(*all), std::back_inserter(findings));
  return findings;
}

} // namespace burrow
