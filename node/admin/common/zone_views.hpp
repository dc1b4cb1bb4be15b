// What administration shows about zones: where a shard is led and why, and the bytes sent to other zones.
#pragma once

#include "actors/membership/placement_actor.hpp"
#include "node/admin/common/cluster_handles.hpp"

#include <nlohmann/json.hpp>
#include <prometheus/metric_family.h>

#include <map>
#include <vector>

namespace burrow {

using zone_bytes = std::map<zone_id, std::uint64_t>;
/// The bytes that this node has sent to each zone but `own`, from burrow_zone_bytes_total.
[[nodiscard]] zone_bytes bytes_to_other_zones(const std::vector<prometheus::MetricFamily>& metrics, const zone_id& own);

/// Adds leader_zone, leader_reason, preferred_zone and votes to a shard of /admin/v1/shards.
void add_leader_zone(nlohmann::ordered_json& out, const placement::cluster_view& view, shard_id shard);

/// Asks this node's placement actor only. Empty on a lone node, or if the actor does not reply in time.
[[nodiscard]] std::vector<queue_zone> ask_queue_zones(caf::actor_system& system,
                                                      const std::optional<cluster_handles>& cluster);

} // namespace burrow
