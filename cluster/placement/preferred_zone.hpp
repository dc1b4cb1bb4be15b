// Decides from a shard's votes in which zone it should be led, and explains the result. The leader reports how many
// windows in a row each zone has won (votes.hpp), so the planner needs no history of its own and can die at any time.
#pragma once

#include "cluster/placement/planner.hpp"
#include "cluster/placement/votes.hpp"

#include <array>
#include <optional>
#include <string_view>
#include <vector>

namespace burrow::placement {

class view_index;

inline constexpr std::uint32_t wins_to_prefer = 3;
inline constexpr std::uint32_t windows_to_expire = 60; ///< ten minutes
inline constexpr duration zone_change_interval = std::chrono::minutes(2);

/// The change of this shard's preferred zone that its votes call for now, if any.
[[nodiscard]] std::optional<prefer_zone> zone_change(const view_index& seen, std::size_t shard);

/// Remembers when each shard's preferred zone last changed. Every node feeds it each map, so that a new planner knows
/// this too, and the map needs no room for a time.
class zone_history {
 public:
  /// Returns what changed since the previous map. In the first map, every preferred zone counts as new for recent(),
  /// but is not returned.
  std::vector<step> observe(const shard_map& map, const std::vector<node_entry>& nodes, instant now);
  /// For cluster_view::recent_zone_changes.
  [[nodiscard]] std::vector<shard_id> recent(instant now) const;

 private:
  struct entry {
    zone_id zone;
    zone_reason reason = zone_reason::none;
    std::optional<instant> changed;
  };
  std::vector<entry> shards_;
};

/// Why a node leads a shard, or is about to.
enum class leader_reason : std::uint8_t {
  balance,  ///< leaders are spread evenly
  traffic,  ///< most requests come from its zone
  zone,     ///< a queue's setting names its zone
  pin,      ///< an operator chose it
  fallback, ///< it stands in for the preferred leader, which is drained, down or about to take over
};
inline constexpr std::array<std::string_view, 5> leader_reason_names{"balance", "traffic", "zone", "pin", "fallback"};
[[nodiscard]] inline std::string_view to_string(leader_reason reason) {
  return leader_reason_names.at(static_cast<std::size_t>(reason));
}
[[nodiscard]] leader_reason reason_to_lead(const shard_place& place, node_id leader);

/// What keeps a queue's leader out of the zone that its setting names.
enum class zone_obstacle : std::uint8_t { none, no_node, no_voter, pinned, outvoted };
/// `none` also while the leader is on its way there, or the queue is too idle to vote.
[[nodiscard]] zone_obstacle obstacle_to(const zoned_queue& queue, const shard_place& place,
                                        const std::vector<node_entry>& nodes, const std::vector<zone_votes>& votes);

} // namespace burrow::placement
