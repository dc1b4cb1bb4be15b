// Findings about zones that one node can make: queues that it leads whose setting `zone` cannot take effect, and the
// bytes that it has sent to other zones.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "node/admin/common/zone_views.hpp"
#include "node/admin/doctor/doctor.hpp"

#include <vector>

namespace burrow {

/// Empty if no queue has a zone and nothing was sent to another one.
[[nodiscard]] std::vector<finding> diagnose_zones(const std::vector<queue_zone>& queues, const zone_bytes& sent);

} // namespace burrow
