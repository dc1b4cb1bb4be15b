// What the planner looks at, all of it: it asks nobody anything. The shell where shard 0 leads puts it together.
#pragma once

#include "cluster/placement/shard_map.hpp"

#include <optional>

namespace burrow::placement {

/// A node as membership sees it, from where the planner runs.
struct node_seen {
  node_id node;
  membership::member_state state = membership::member_state::alive;
  instant since; ///< in that state, as long as this planner has looked
  std::uint32_t falls = 0; ///< how often it was alive no more, until it stood for planner_options::falls_kept
  instant fell{};          ///< last
  membership::disk_condition disk = membership::disk_condition::ok;
  instant disk_since{};  ///< when that last changed
  bool stopping = false; ///< it has begun to shut down
};

/// A member of a group as its leader sees it.
struct member_seen {
  raft::member who;
  bool heard = false;      ///< answers (the leader itself always)
  /// It has reached the end of the leader's log, and has stayed within limits::log_entries_kept of the commit index.
  bool caught_up = false;
  instant caught_up_since; ///< while it is
  std::uint64_t lag = 0;   ///< entries
  bool damaged = false;    ///< its log or state is not what it acknowledged: it never votes again
  bool installing = false;
  std::uint64_t copied_bytes = 0; ///< of the snapshot that it is installing
  bool operator==(const member_seen&) const = default;
};

/// A zone's result in the last window of a shard's vote (votes.hpp).
struct zone_votes {
  zone_id zone;
  std::uint32_t votes = 0;
  std::uint32_t wins = 0;       ///< consecutive windows in which it had a clear majority
  std::uint32_t below_half = 0; ///< consecutive windows in which it had no votes, or less than half of them
  bool by_setting = false;      ///< a queue with the setting `zone` voted for it
  bool operator==(const zone_votes&) const = default;
};
[[nodiscard]] inline const zone_votes* find_votes(const std::vector<zone_votes>& all, const zone_id& zone) {
  for (const auto& one : all) {
    if (one.zone == zone) return &one;
  }
  return nullptr;
}

/// What the leader of a shard reports. Of two reports keep the one of the higher term.
struct shard_seen {
  shard_id shard;
  node_id leader;
  burrow::term term;
  raft::configuration config;
  log_index configured;  ///< raft_status::configured
  bool changing = false; ///< a configuration is not committed or joint, or leadership is being handed over
  std::vector<member_seen> members;
  std::uint64_t bytes = 0;
  std::vector<zone_votes> votes{}; ///< empty during the leader's first window
  [[nodiscard]] config_mark mark() const { return {term, configured}; }
  bool operator==(const shard_seen&) const = default;
};

/// Begun by an earlier plan: what was ordered is not ordered again at once (see remember()).
struct transfer_seen {
  shard_id shard;
  node_id from, to;
  instant at;
};

struct planner_options {
  duration dead_after = std::chrono::minutes(10);   ///< a dead node's replicas are replaced
  duration steady = std::chrono::seconds(5);        ///< the preferred node has caught up for so long; twice as long
  std::uint32_t steady_doubled = 5;                 ///< for each fall after the first, so often at most
  duration steady_heir = std::chrono::seconds(30);  ///< an heir, while the preferred one is away
  duration falls_kept = std::chrono::minutes(10);
  duration transfer_again = std::chrono::seconds(5); ///< a transfer that did not take is tried again
  duration slow_sync{500};                           ///< from this on, an election takes longer than requests wait
  std::size_t transfers_per_second = 8;             ///< of a node, from or to it
  std::size_t moves_per_node = 2;                   ///< copies that it is filling
  std::size_t moves = 8;                            ///< of the cluster
};

struct cluster_view {
  shard_map map;
  std::vector<node_entry> nodes;
  std::vector<node_seen> seen;      ///< a node not named here is not up, since when is unknown
  std::vector<shard_seen> shards;   ///< those with a leader that was heard of lately
  std::vector<transfer_seen> transfers;
  instant now;
  planner_options options;
  std::vector<shard_id> recent_zone_changes{}; ///< their preferred zone must not change again yet (zone_history)
  duration sync_time{0};                       ///< of the planner's own disk; nodes do not announce theirs
};

/// As the node last announced it; ok for one that is not up.
[[nodiscard]] inline membership::disk_condition disk_of(const cluster_view& view, node_id node) {
  for (const auto& one : view.seen) {
    if (one.node == node && is_here(one.state)) return one.disk;
  }
  return membership::disk_condition::ok;
}

} // namespace burrow::placement
