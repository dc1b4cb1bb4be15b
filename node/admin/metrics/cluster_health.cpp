#include "node/admin/metrics/cluster_health.hpp"

#include <algorithm>
#include <map>

namespace burrow {
namespace {

/// A suspected node counts as down: a node that has lost all its peers finds none to confirm the suspicion.
std::set<node_id> nodes_up(const cluster_groups& cluster) {
  std::set<node_id> out;
  for (const auto& member : cluster.members)
    if (member.state == membership::member_state::alive) out.insert(member.id);
  return out;
}

struct shard_voters {
  std::size_t all = 0;
  std::vector<node_id> available;
  [[nodiscard]] bool has_majority() const { return 2 * available.size() > all; }
};

/// By shard number. A leader's report is more recent than the map, and knows which replicas respond.
/// A voter is not available if its disk is `worst_disk` or worse.
std::vector<shard_voters> voters_by_shard(const cluster_groups& cluster, membership::disk_condition worst_disk) {
  auto up = nodes_up(cluster);
  std::erase_if(up, [&](node_id node) { return disk_of(cluster.view, node) >= worst_disk; });
  std::vector<shard_voters> out;
  for (const auto& placed : cluster.view.map.shards) {
    auto& voters = out.emplace_back(shard_voters{placed.voters.size(), {}});
    for (const auto& voter : placed.voters)
      if (up.contains(voter.node)) voters.available.push_back(voter.node);
  }
  for (const auto& report : cluster.view.shards) {
    if (report.shard.value >= out.size()) continue;
    auto& voters = out[report.shard.value] = {report.config.voters.size(), {}};
    for (const auto& member : report.members) {
      const bool votes = std::ranges::find(report.config.voters, member.who) != report.config.voters.end();
      if (votes && member.heard && !member.damaged && up.contains(member.who.node))
        voters.available.push_back(member.who.node);
    }
  }
  return out;
}

void add_member_metrics(metric_page& page, const cluster_groups& cluster) {
  const auto up = nodes_up(cluster);
  std::size_t up_count = 0, down_count = 0;
  for (const auto& entry : cluster.view.nodes) {
    if (entry.state == placement::node_state::gone) continue;
    const bool is_up = up.contains(entry.node);
    ++(is_up ? up_count : down_count);
    page.add("burrow_member_up", is_up, {entry.name, entry.zone});
    if (const auto disk = disk_of(cluster.view, entry.node); disk != membership::disk_condition::ok)
      page.add("burrow_member_disk", 1, {entry.name, to_string(disk)});
  }
  page.add("burrow_nodes", up_count, {"up"});
  page.add("burrow_nodes", down_count, {"down"});
}

void add_replication_metrics(metric_page& page, const cluster_groups& cluster) {
  std::size_t in_one_zone = 0;
  for (const auto& voters : voters_by_shard(cluster, membership::disk_condition::full)) {
    std::set<zone_id> zones;
    for (const auto voter : voters.available)
      if (const auto* const entry = placement::find(cluster.view.nodes, voter)) zones.insert(entry->zone);
    if (zones.size() == 1) ++in_one_zone;
  }
  page.add("burrow_shards_under_replicated", count_under_replicated(cluster));
  page.add("burrow_shards_in_one_zone", in_one_zone);
}

std::uint64_t largest_voter_lag(const cluster_groups& cluster, node_id leader) {
  std::uint64_t out = 0;
  for (const auto& report : cluster.view.shards) {
    if (report.leader != leader) continue;
    for (const auto& member : report.members) {
      const bool votes = std::ranges::find(report.config.voters, member.who) != report.config.voters.end();
      if (votes && member.heard) out = std::max(out, member.lag);
    }
  }
  return out;
}

std::set<shard_id> reported_shards(const cluster_groups& cluster) {
  std::set<shard_id> out;
  for (const auto& report : cluster.view.shards) out.insert(report.shard);
  return out;
}

} // namespace

std::set<shard_id> shards_with_unknown_leader(const cluster_groups& cluster, const node_status& own, node_id self,
                                              bool lacks_control_links) {
  const auto up = nodes_up(cluster);
  std::map<shard_id, bool> is_led_locally;
  for (const auto& shard : own.shards) {
    if (!shard.running) continue;
    const auto& leader = shard.replica.leader;
    is_led_locally[shard.shard] = shard.replica.leads || (leader && leader->node != self && up.contains(leader->node));
  }
  const auto reported = reported_shards(cluster);
  const auto voters = voters_by_shard(cluster, membership::disk_condition::hung);
  std::set<shard_id> out;
  for (std::size_t number = 0; number < voters.size(); ++number) {
    const shard_id shard{static_cast<std::uint16_t>(number)};
    // An idle shard sends no heartbeats, so its replicas may still name a leader after the majority is gone.
    if (reported.contains(shard) || !voters[number].has_majority()) continue;
    const auto local = is_led_locally.find(shard);
    if (local != is_led_locally.end() ? local->second : !cluster.whole || lacks_control_links) out.insert(shard);
  }
  return out;
}

std::set<shard_id> shards_without_leader(const cluster_groups& cluster, const node_status& own, node_id self) {
  const auto reported = reported_shards(cluster), unknown = shards_with_unknown_leader(cluster, own, self, false);
  const auto voters = voters_by_shard(cluster, membership::disk_condition::hung);
  std::set<shard_id> out;
  for (std::size_t number = 0; number < voters.size(); ++number) {
    const shard_id shard{static_cast<std::uint16_t>(number)};
    if (!voters[number].has_majority() || (!reported.contains(shard) && !unknown.contains(shard))) out.insert(shard);
  }
  return out;
}

std::size_t count_under_replicated(const cluster_groups& cluster) {
  const auto is_short = [](const shard_voters& voters) { return voters.available.size() < voters.all; };
  return static_cast<std::size_t>(
      std::ranges::count_if(voters_by_shard(cluster, membership::disk_condition::full), is_short));
}

void add_cluster_metrics(metric_page& page, const cluster_groups& cluster, const node_status& own, node_id self) {
  add_member_metrics(page, cluster);
  add_replication_metrics(page, cluster);
  const auto loss = placement::can_lose(cluster.view);
  page.add("burrow_cluster_can_lose", cluster.whole && loss.any_node, {"node"});
  page.add("burrow_cluster_can_lose", cluster.whole && loss.any_zone, {"zone"});
  page.add("burrow_shards", cluster.view.map.shards.size());
  page.add("burrow_shards_without_leader", shards_without_leader(cluster, own, self).size());
  page.add("burrow_replica_lag_entries", largest_voter_lag(cluster, self));
}

} // namespace burrow
