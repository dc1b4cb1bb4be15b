// The state of the cluster's nodes and shards as one node sees it, for /metrics. Pure.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "node/base/metric_page.hpp"

#include <set>

namespace burrow {

/// Does not need a leader of shard 0: without its reports, the result comes from the map and from membership.
[[nodiscard]] std::set<shard_id> shards_without_leader(const cluster_groups& cluster, const node_status& own,
                                                       node_id self);

void add_cluster_metrics(metric_page& page, const cluster_groups& cluster, const node_status& own, node_id self);

} // namespace burrow
