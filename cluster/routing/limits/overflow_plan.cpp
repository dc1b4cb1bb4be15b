#include "cluster/routing/limits/overflow_plan.hpp"

#include <set>
#include <tuple>

namespace burrow::partitioning {

std::map<shard_id, planned_drop> plan_overflow(const std::map<shard_id, queue::messages_answer>& oldest,
                                               queue_usage excess) {
  std::set<std::tuple<instant, shard_id, std::uint32_t>> heads; // the next message of each partition, and its index
  for (const auto& [shard, list] : oldest)
    if (!list.items.empty()) heads.emplace(list.items.front().created, shard, 0U);
  std::map<shard_id, planned_drop> plan;
  while (!is_zero(excess) && !heads.empty()) {
    const auto [created, shard, index] = *heads.begin();
    heads.erase(heads.begin());
    const auto& list = oldest.at(shard);
    const auto& message = list.items[index];
    const std::uint32_t next = index + 1;
    plan[shard].range = {message.place, next};
    plan[shard].bytes += message.body.size;
    excess = minus(excess, {.messages = 1, .bytes = message.body.size});
    if (next < list.items.size())
      heads.emplace(list.items[next].created, shard, next);
    else if (list.more)
      break;
  }
  return plan;
}

} // namespace burrow::partitioning
