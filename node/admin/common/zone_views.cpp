#include "node/admin/common/zone_views.hpp"

#include "actors/common/timed_receive.hpp"

#include <caf/all.hpp>

#include <algorithm>

namespace burrow {

zone_bytes bytes_to_other_zones(const std::vector<prometheus::MetricFamily>& metrics, const zone_id& own) {
  zone_bytes out;
  const auto family = std::ranges::find(metrics, "burrow_zone_bytes_total", &prometheus::MetricFamily::name);
  if (family == metrics.end()) return out;
  for (const auto& metric : family->metric) {
    for (const auto& label : metric.label) {
      if (label.name == "zone" && label.value != own)
        out[label.value] += static_cast<std::uint64_t>(metric.counter.value);
    }
  }
  return out;
}

void add_leader_zone(nlohmann::ordered_json& out, const placement::cluster_view& view, shard_id shard) {
  out["leader_zone"] = nullptr;
  out["leader_reason"] = nullptr;
  out["preferred_zone"] = nullptr;
  out["votes"] = nlohmann::ordered_json::object();
  const auto& placed = view.map.shards[shard.value];
  if (const auto zone = preferred_zone(placed, view.nodes); !zone.empty()) out["preferred_zone"] = zone;
  const auto report = std::ranges::find(view.shards, shard, &placement::shard_seen::shard);
  if (report == view.shards.end()) return;
  if (const auto* const leader = placement::find(view.nodes, report->leader)) out["leader_zone"] = leader->zone;
  out["leader_reason"] = to_string(reason_to_lead(placed, report->leader));
  for (const auto& one : report->votes) out["votes"][one.zone] = one.votes;
}

std::vector<queue_zone> ask_queue_zones(caf::actor_system& system, const std::optional<cluster_handles>& cluster) {
  std::vector<queue_zone> out;
  if (!cluster) return out;
  caf::scoped_actor self(system);
  self->send(cluster->placement, get_queue_zones{caf::actor_cast<caf::actor>(self)});
  receive_within(self, std::chrono::seconds(1), [&](queue_zones& reply) { out = std::move(reply.queues); });
  return out;
}

} // namespace burrow
