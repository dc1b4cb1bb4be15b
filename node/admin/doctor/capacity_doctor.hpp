// Warnings that a cluster is near one of the limits in deploy/manual/scaling.md. Far from them there is no finding.
#pragma once

#include "cluster/identity/table.hpp"
#include "cluster/placement/view.hpp"
#include "node/admin/doctor/doctor.hpp"

#include <vector>

namespace burrow {

/// The number of nodes, against the maximum and against the number of shards.
[[nodiscard]] std::vector<finding> diagnose_cluster_size(const placement::cluster_view& view);
/// The space for tenants and keys.
[[nodiscard]] std::vector<finding> diagnose_identity_space(const identity::table& all);

} // namespace burrow
