#include "cluster/placement/preferred_zone.hpp"

#include "cluster/placement/view_index.hpp"

#include <algorithm>

namespace burrow::placement {
namespace {

/// A voter in the zone that could take over now. Waiting for one makes the change a single transfer: until then, the
/// leadership would go to a secondary leader first.
std::optional<node_id> able_voter_in(const view_index& seen, std::size_t shard, const zone_id& zone) {
  const auto& place = seen.place(shard);
  for (const auto node : place.leaders) {
    const auto voter = std::ranges::find(place.voters, node, &raft::member::node);
    if (seen.zone(node) != zone || !seen.may_lead(node) || !seen.ready(shard, *voter)) continue;
    if (seen.view.now - seen.seen(shard, voter->replica)->caught_up_since >= seen.steady(node)) return node;
  }
  return std::nullopt;
}

} // namespace

std::optional<prefer_zone> zone_change(const view_index& seen, std::size_t shard) {
  const shard_id id{static_cast<std::uint16_t>(shard)};
  const auto& place = seen.place(shard);
  const auto* const report = seen.report(shard);
  const auto& recent = seen.view.recent_zone_changes;
  if (report == nullptr || place.pinned || std::ranges::find(recent, id) != recent.end()) return std::nullopt;
  const auto current = preferred_zone(place, seen.view.nodes);
  for (const auto& candidate : report->votes) {
    if (candidate.wins < wins_to_prefer) continue;
    const auto reason = candidate.by_setting ? zone_reason::setting : zone_reason::traffic;
    if (candidate.zone == current && reason == place.preferred) return std::nullopt;
    if (const auto node = able_voter_in(seen, shard, candidate.zone)) return prefer_zone{id, *node, reason};
  }
  const auto* const own = find_votes(report->votes, current);
  if (own != nullptr && own->below_half >= windows_to_expire) return prefer_zone{id, {}, zone_reason::none};
  return std::nullopt;
}

std::vector<step> zone_history::observe(const shard_map& map, const std::vector<node_entry>& nodes, instant now) {
  const bool first = shards_.empty();
  shards_.resize(map.shards.size());
  std::vector<step> out;
  for (std::size_t n = 0; n < shards_.size(); ++n) {
    const auto& place = map.shards[n];
    auto zone = preferred_zone(place, nodes);
    if (zone == shards_[n].zone && place.preferred == shards_[n].reason) continue;
    const auto node = zone.empty() ? node_id{} : place.leaders.front();
    shards_[n] = {std::move(zone), place.preferred, now};
    if (!first) out.emplace_back(prefer_zone{{static_cast<std::uint16_t>(n)}, node, place.preferred});
  }
  return out;
}

std::vector<shard_id> zone_history::recent(instant now) const {
  std::vector<shard_id> out;
  for (std::size_t n = 0; n < shards_.size(); ++n) {
    const auto& changed = shards_[n].changed;
    if (changed && now - *changed < zone_change_interval) out.push_back({static_cast<std::uint16_t>(n)});
  }
  return out;
}

leader_reason reason_to_lead(const shard_place& place, node_id leader) {
  if (place.leaders.empty() || place.leaders.front() != leader) return leader_reason::fallback;
  if (place.pinned) return leader_reason::pin;
  if (place.preferred == zone_reason::none) return leader_reason::balance;
  return place.preferred == zone_reason::setting ? leader_reason::zone : leader_reason::traffic;
}

zone_obstacle obstacle_to(const zoned_queue& queue, const shard_place& place, const std::vector<node_entry>& nodes,
                          const std::vector<zone_votes>& votes) {
  const auto is_in_zone = [&](node_id node) {
    const auto* const entry = find(nodes, node);
    return entry != nullptr && entry->state != node_state::gone && entry->zone == queue.zone;
  };
  if (std::ranges::none_of(nodes, is_in_zone, &node_entry::node)) return zone_obstacle::no_node;
  if (std::ranges::none_of(place.leaders, is_in_zone)) return zone_obstacle::no_voter;
  if (is_in_zone(place.leaders.front())) return zone_obstacle::none;
  if (place.pinned) return zone_obstacle::pinned;
  const auto* const own = find_votes(votes, queue.zone);
  return queue.voted && own != nullptr && own->wins == 0 ? zone_obstacle::outvoted : zone_obstacle::none;
}

} // namespace burrow::placement
