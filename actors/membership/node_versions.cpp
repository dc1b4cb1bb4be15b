#include "actors/membership/node_versions.hpp"

#include "cluster/queue/types/version.hpp"

#include <algorithm>

namespace burrow {

bool can_finalize(const std::vector<placement::node_entry>& nodes, const std::vector<membership::member>& members,
                  node_id self, std::uint16_t version) {
  const auto is_ready = [&](const placement::node_entry& node) {
    if (node.node == self || node.state == placement::node_state::gone) return true;
    const auto at = std::ranges::find(members, node.node, &membership::member::id);
    return at != members.end() && at->state == membership::member_state::alive && at->facts.machine >= version;
  };
  return version <= queue::version_supported && std::ranges::all_of(nodes, is_ready);
}

} // namespace burrow
