// The finding about an upgrade that has not been finalized.
#pragma once

#include "node/admin/doctor/doctor.hpp"

namespace burrow {

/// `version` is the cluster version that this node has stored. Warns once the node has waited for a week.
[[nodiscard]] finding diagnose_upgrade(std::uint16_t version, std::int64_t uptime_s);

} // namespace burrow
