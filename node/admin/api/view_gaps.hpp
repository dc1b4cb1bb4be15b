// What a view of the cluster does not show. Leaders report through the control connections, and serve through the data
// connections, so a shard without a report may well have a leader.
#pragma once

#include "node/admin/api/admin_context.hpp"

#include <set>
#include <string>
#include <vector>

namespace burrow {

struct view_gaps {
  std::set<shard_id> shards;              ///< those that may have a leader, but have no report
  std::vector<std::string> missing_links; ///< one line for each control connection that this node lacks
  std::string reason;                     ///< why figures of all shards are unknown; empty if they are known
};

[[nodiscard]] view_gaps find_view_gaps(const admin_context& admin, const cluster_groups& seen);

} // namespace burrow
