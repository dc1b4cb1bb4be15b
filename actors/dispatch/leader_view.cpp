#include "actors/dispatch/leader_view.hpp"

namespace burrow {

partitioning::leader_location leader_view::leader_of(shard_id shard) const {
  if (!net_) return {node_id{1}, own_zone()};
  const auto& table = net_->table();
  auto leader = table.leader_of(shard);
  if (const auto preferred = table.preferred_leader(shard);
      preferred.value != 0 && preferred != leader && !table.held_here(shard)) {
    const auto last = last_result_.find(shard);
    if (last == last_result_.end() || last->second + response_valid_for <= clock_.now()) leader = preferred;
  }
  return {leader, leader == table.self() ? own_zone() : zone_of(leader)};
}

zone_id leader_view::zone_of(node_id node) const {
  if (const auto version = net_->table().zones_version(); version != zones_version_) {
    zones_ = net_->table().zones();
    zones_version_ = version;
  }
  const auto found = zones_.find(node);
  return found == zones_.end() ? zone_id{} : found->second;
}

} // namespace burrow
