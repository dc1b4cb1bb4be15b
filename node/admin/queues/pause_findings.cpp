#include "node/admin/queues/pause_findings.hpp"

#include "node/admin/common/shard_client.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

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

} // namespace

std::vector<finding> diagnose_pauses(const shard_client& shards, const queue_list& queues) {
  constexpr std::size_t scheduled_queues_max = 2000;
  paused_items paused_subscriptions, paused_schedules;
  std::vector<const surveyed_queue*> scheduled;
  for (const auto& one : queues) {
    if (one.take_paused && one.is_delivery_queue) paused_subscriptions.add(one.account + '/' + one.queue);
    if (one.schedules > 0) scheduled.push_back(&one);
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

} // namespace burrow
