// Requests in the world of placement: each leader counts them with the real counter, and the rules for preferred zones
// are checked.
#include "test/support/cluster/placement_world.hpp"

#include <algorithm>

namespace burrow::test {

using namespace placement;
using namespace std::chrono_literals;

void placement_world::count_requests(std::size_t shard, duration passes) {
  auto& g = groups[shard];
  if (!g.traffic || g.leader.value == 0) return;
  if (g.counted_in != g.term) g.votes = {};
  g.counted_in = g.term;
  for (const auto& [zone, per_second] : *g.traffic) {
    const auto origin = std::ranges::find(entries, zone, &node_entry::zone);
    if (origin == entries.end()) continue;
    const queue_ref queue{"account-" + zone, "queue"};
    for (auto n = std::min(passes, vote_window) * per_second / 1s; n > 0; --n) g.votes.count(queue, origin->node);
  }
  g.votes.advance(now, vote_context_of(g.config.voters, entries));
}

void placement_world::check_zone_steps(const cluster_view& seen, const std::vector<step>& steps) {
  for (const auto& s : steps) {
    const auto* const change = std::get_if<prefer_zone>(&s);
    if (change == nullptr) continue;
    const auto last = zone_changed_.find(change->shard);
    expect(last == zone_changed_.end() || now - last->second >= 2min, "two changes of a preferred zone in two minutes");
    zone_changed_[change->shard] = now;
    ++zone_changes;
    if (change->node.value == 0) continue;
    expect(nodes.at(change->node).up, "a preferred zone for a node that is down");
    expect(entry(change->node).state == node_state::storage, "a preferred zone for a node that leads nothing");
    expect(is_caught_up(seen, change->shard, change->node), "a preferred zone for a node that is behind");
  }
}

bool placement_world::is_caught_up(const cluster_view& seen, shard_id shard, node_id node) {
  const auto report = std::ranges::find(seen.shards, shard, &shard_seen::shard);
  return report != seen.shards.end() &&
         std::ranges::any_of(report->members, [&](const member_seen& m) { return m.who.node == node && m.caught_up; });
}

zone_id placement_world::leader_zone(std::size_t shard) const {
  return groups[shard].leader.value == 0 ? zone_id{} : entry(groups[shard].leader).zone;
}

} // namespace burrow::test
