#include "actors/membership/node_versions.hpp"

#include "cluster/queue/types/version.hpp"

#include <algorithm>

namespace burrow {

std::uint16_t version_of_all(const std::vector<placement::node_entry>& nodes,
                             const std::vector<membership::member>& members, node_id self) {
  auto lowest = queue::version_supported;
  for (const auto& node : nodes) {
    if (node.node == self || node.state == placement::node_state::gone) continue;
    const auto at = std::ranges::find(members, node.node, &membership::member::id);
    lowest = std::min(lowest, at == members.end() ? queue::version_first : at->facts.machine);
  }
  return lowest;
}

std::uint16_t version_known(const placement::map_order& map, const std::vector<membership::member>& members,
                            node_id self, std::uint16_t finalized) {
  const auto supported = map.map.epoch == 0 ? queue::version_first : version_of_all(map.nodes, members, self);
  const auto known = std::max({std::min(supported, queue::version_automatic), map.map.version, finalized});
  return std::min(known, queue::version_supported);
}

bool can_finalize(const std::vector<placement::node_entry>& nodes, const std::vector<membership::member>& members,
                  node_id self, std::uint16_t version) {
  const auto is_up = [&](const placement::node_entry& node) {
    if (node.node == self || node.state == placement::node_state::gone) return true;
    const auto at = std::ranges::find(members, node.node, &membership::member::id);
    return at != members.end() && at->state == membership::member_state::alive;
  };
  return std::ranges::all_of(nodes, is_up) && version_of_all(nodes, members, self) >= version;
}

} // namespace burrow
