// Whether an upgrade can be finalized.
#pragma once

#include "cluster/membership/member.hpp"
#include "cluster/placement/join.hpp"

#include <cstdint>
#include <vector>

namespace burrow {

/// Whether every node is alive and supports `version`. A node that is down may come back with the previous release.
[[nodiscard]] bool can_finalize(const std::vector<placement::node_entry>& nodes,
                                const std::vector<membership::member>& members, node_id self, std::uint16_t version);

} // namespace burrow
