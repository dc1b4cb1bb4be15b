// Which machine version the shards of a cluster may use, and whether an upgrade can be finalized.
#pragma once

#include "cluster/membership/member.hpp"
#include "cluster/placement/join.hpp"

#include <cstdint>
#include <vector>

namespace burrow {

/// The highest version that all nodes support. A node that has announced none may run any program, so it counts as
/// supporting only the first.
[[nodiscard]] std::uint16_t version_of_all(const std::vector<placement::node_entry>& nodes,
                                           const std::vector<membership::member>& members, node_id self);

/// The version that shards may switch to. `finalized` is that of this node's directory, or 0. A finalized version
/// holds even while nodes are down, because all of them supported it and no older program is admitted.
[[nodiscard]] std::uint16_t version_known(const placement::map_order& map,
                                          const std::vector<membership::member>& members, node_id self,
                                          std::uint16_t finalized);

/// Whether every node is alive and supports `version`. A node that is down may come back with the previous release.
[[nodiscard]] bool can_finalize(const std::vector<placement::node_entry>& nodes,
                                const std::vector<membership::member>& members, node_id self, std::uint16_t version);

} // namespace burrow
