#include "cluster/routing/settings/new_shards.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace burrow::partitioning {

std::vector<shard_id> choose_new_shards(const shard_choice& choice,
                                        const std::function<leader_location(shard_id)>& leader_of) {
  struct candidate {
    shard_id shard;
    leader_location leader;
    std::uint64_t tie_break = 0;
  };
  std::vector<candidate> candidates;
  std::map<zone_id, std::size_t> led_by_zone;
  std::map<node_id, std::size_t> led_by_node;
  const auto count = [&](const leader_location& leader) {
    ++led_by_zone[leader.zone];
    ++led_by_node[leader.node];
  };
  for (std::uint32_t n = 1; n <= choice.shards; ++n) {
    const shard_id shard{static_cast<std::uint16_t>(n)};
    const auto hash = hash_of(choice.queue.tenant, choice.queue.queue + '/' + std::to_string(n));
    if (std::ranges::find(choice.used, shard) == choice.used.end())
      candidates.push_back({shard, leader_of(shard), hash.low});
    else
      count(leader_of(shard));
  }
  const auto rank = [&](const candidate& one) {
    const bool outside_zone = choice.zone && one.leader.zone != *choice.zone;
    return std::tuple(one.leader.node.value == 0, outside_zone, led_by_zone[one.leader.zone],
                      led_by_node[one.leader.node], one.tie_break);
  };
  std::vector<shard_id> chosen;
  while (choice.used.size() + chosen.size() < choice.partitions && !candidates.empty()) {
    const auto best = std::ranges::min_element(candidates, {}, rank);
    chosen.push_back(best->shard);
    count(best->leader);
    candidates.erase(best);
  }
  return chosen;
}

} // namespace burrow::partitioning
