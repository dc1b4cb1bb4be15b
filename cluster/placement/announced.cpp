#include "cluster/placement/announced.hpp"

#include <algorithm>

namespace burrow::placement {

std::vector<node_entry> with_announced(std::vector<node_entry> entries,
                                       const std::vector<membership::member>& members) {
  for (auto& entry : entries) {
    const auto found = std::ranges::find(members, entry.node, &membership::member::id);
    // A member with life 0 was introduced from a map, possibly an old one, and has announced nothing yet.
    if (found == members.end() || found->life == 0 || found->state != membership::member_state::alive) continue;
    auto updated = entry;
    if (find_name(entries, found->facts.name) == nullptr) updated.name = found->facts.name;
    updated.cluster = found->facts.cluster;
    updated.http = found->facts.http;
    updated.admin = found->facts.admin;
    updated.version = found->facts.version;
    if (entry.state != node_state::gone && validate(updated)) entry = std::move(updated);
  }
  return entries;
}

} // namespace burrow::placement
