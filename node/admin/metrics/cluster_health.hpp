// The state of the cluster's nodes and shards as one node sees it, for /metrics and the status. Pure.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "node/base/metric_page.hpp"

#include <set>

namespace burrow {

/// The shards that may have a leader, although no report of one has arrived: a majority is up, and this node's replica
/// follows a node that is up. Without such a replica, it depends on whether reports are known to get lost.
[[nodiscard]] std::set<shard_id> shards_with_unknown_leader(const cluster_groups& cluster, const node_status& own,
                                                            node_id self, bool lacks_control_links);

/// Does not need a leader of shard 0: without its reports, the result comes from the map and from membership.
[[nodiscard]] std::set<shard_id> shards_without_leader(const cluster_groups& cluster, const node_status& own,
                                                       node_id self);

/// Shards with a voter that is down, silent, damaged or unable to write. A leader's report alone would not do: a new
/// leader assumes for a second that every follower responds.
[[nodiscard]] std::size_t count_under_replicated(const cluster_groups& cluster);

void add_cluster_metrics(metric_page& page, const cluster_groups& cluster, const node_status& own, node_id self);

} // namespace burrow
