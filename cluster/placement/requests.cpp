#include "cluster/placement/requests.hpp"

#include "cluster/placement/leaders.hpp"
#include "cluster/placement/safety.hpp"
#include "cluster/placement/target.hpp"

#include <algorithm>

namespace burrow::placement {
namespace {

std::string counted(std::size_t n, const char* what) {
  return std::to_string(n) + " " + what + (n == 1 ? "" : "s");
}

std::string name_of(const cluster_view& view, node_id node) {
  const auto* const e = find(view.nodes, node);
  return e == nullptr ? "an unknown node" : e->name;
}

std::string size_text(std::uint64_t bytes) {
  static constexpr const char* units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
  std::size_t unit = 0;
  std::uint64_t tenths = bytes * 10;
  for (; tenths >= 10'240 && unit < 4; ++unit) tenths /= 1024;
  return std::to_string(tenths / 10) + (unit == 0 ? "" : "." + std::to_string(tenths % 10)) + " " + units[unit];
}

request_plan refused(std::string why, bool forceable = false) {
  request_plan out;
  out.refusal = std::move(why);
  out.forceable = forceable;
  return out;
}

std::uint64_t bytes_of(const view_index& seen, std::size_t shard) {
  const auto* const r = seen.report(shard);
  return r == nullptr ? 0 : r->bytes;
}

cluster_view with_state(cluster_view view, node_id node, node_state state) {
  for (auto& e : view.nodes) {
    if (e.node == node) e.state = state;
  }
  return view;
}

/// What this node leads, and who would take it.
std::vector<shard_move> led_by(const cluster_view& view, node_id node) {
  const auto after = with_state(view, node, node_state::draining);
  const view_index seen(after);
  std::vector<shard_move> out;
  for (const auto& r : view.shards) {
    if (r.leader == node) out.push_back({r.shard, node, successor(seen, r.shard.value).value_or(node_id{}), 0});
  }
  std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.shard < b.shard; });
  return out;
}

/// The replicas that the planner still has to copy, as it sees things.
std::vector<shard_move> copies_of(const view_index& seen, const std::vector<shard_target>& targets,
                                  std::uint64_t& bytes) {
  std::vector<shard_move> out;
  for (std::size_t n = 0; n < targets.size(); ++n) {
    for (const auto& s : targets[n].slots) {
      if (!s.open() && (s.pending == nullptr || seen.ready(n, s.pending->who))) continue;
      if (s.open() && s.pending == nullptr && s.voter.replica.value == 0 && !seen.takes(s.to)) continue;
      out.push_back({{static_cast<std::uint16_t>(n)}, s.voter.node, s.to, bytes_of(seen, n)});
      bytes += bytes_of(seen, n);
    }
  }
  return out;
}

std::string others_in_zone(const cluster_view& view, const node_entry& entry) {
  std::string out;
  for (const auto& e : view.nodes) {
    const bool stays = e.state == node_state::storage || e.state == node_state::draining;
    if (e.node != entry.node && e.zone == entry.zone && stays) out += (out.empty() ? "" : ", ") + e.name;
  }
  return out;
}

/// Why a node that is emptied could not be, or "".
request_plan check_leaving(const cluster_view& view, const node_entry& entry) {
  const auto after = with_state(view, entry.node, node_state::leaving);
  const view_index seen(after);
  if (seen.a_zone_is_gone())
    return refused("a whole zone is down; replicas cannot move until one of its nodes is back");
  const view_index with(view);
  const auto before = target_of(with), targets = target_of(seen);
  const auto ends = [](const shard_target& target) {
    std::vector<node_id> out;
    for (const auto& s : target.slots) out.push_back(s.to);
    return out;
  };
  std::size_t stuck = 0, poorer = 0;
  for (std::size_t n = 0; n < targets.size(); ++n) {
    if (!targets[n].grown) {
      stuck += targets[n].moves_out && targets[n].slots.size() < 2;
      continue;
    }
    const auto then = ends(targets[n]);
    stuck += std::any_of(then.begin(), then.end(), [&](node_id to) { return seen.leaves(to); });
    poorer += seen.spread(then) < seen.spread(ends(before[n]));
  }
  if (stuck > 0 && !targets.empty() && targets.front().grown) {
    return refused(counted(stuck, "shard") + " could not keep three voters without " + entry.name +
                   ": add a node" + (with.zones() < 3 ? "" : " in zone " + entry.zone) + " first");
  }
  if (stuck > 0) return refused(entry.name + " is the only voter of " + counted(stuck, "shard") + ": add a node first");
  if (poorer > 0) {
    return refused(counted(poorer, "shard") + " would have two replicas in one zone: zone " + entry.zone +
                   " would lose its only copy", true);
  }
  return {};
}

} // namespace

request_plan drain_plan(const cluster_view& view, node_id node) {
  const auto* const entry = find(view.nodes, node);
  if (entry == nullptr || entry->state == node_state::gone) return refused("no such node");
  if (entry->state == node_state::leaving)
    return refused(entry->name + " is being decommissioned and already leads no shards");
  const auto risk = can_lose(view);
  request_plan out;
  const view_index seen(view);
  if (seen.up(node) && std::find(risk.needed_nodes.begin(), risk.needed_nodes.end(), node) != risk.needed_nodes.end()) {
    out = refused(
        "shards would become unavailable without " + entry->name + (risk.hint.empty() ? "" : ": " + risk.hint), true);
  }
  for (const auto& e : view.nodes) {
    if (e.node != node && e.state == node_state::draining && out.allowed() && e.zone != entry->zone) {
      out = refused(e.name + " in zone " + e.zone + " is being drained; drain one zone at a time", true);
    }
  }
  out.leaders = led_by(view, node);
  out.state = node_state::draining;
  out.summary = entry->name + " leads " + counted(out.leaders.size(), "shard") + ".";
  return out;
}

request_plan undo_plan(const cluster_view& view, node_id node) {
  const auto* const entry = find(view.nodes, node);
  if (entry == nullptr || entry->state == node_state::gone) return refused("no such node");
  request_plan out;
  out.state = node_state::storage;
  out.summary = entry->name + " is " + std::string(to_string(entry->state)) + ".";
  return out;
}

request_plan decommission_plan(const cluster_view& view, node_id node) {
  const auto* const entry = find(view.nodes, node);
  if (entry == nullptr || entry->state == node_state::gone) return refused("no such node");
  auto out = check_leaving(view, *entry);
  const auto after = with_state(view, node, node_state::leaving);
  const view_index seen(after);
  for (auto& m : copies_of(seen, target_of(seen), out.bytes)) {
    if (m.from == node || m.from.value == 0) out.replicas.push_back(m);
  }
  out.bytes = 0;
  for (const auto& m : out.replicas) out.bytes += m.bytes;
  out.leaders = led_by(view, node);
  out.state = node_state::leaving;
  const auto others = others_in_zone(view, *entry);
  out.summary = entry->name + " holds " + counted(duties_of(view.map, node).size(), "replica") + ", and " +
                std::to_string(out.replicas.size()) + " (" + size_text(out.bytes) + ") must be copied. Zone " +
                entry->zone + (others.empty() ? " will have no nodes." : " keeps " + others + ".");
  return out;
}

request_plan move_plan(const cluster_view& view, shard_id shard, node_id from, node_id to) {
  const view_index seen(view);
  if (shard.value >= view.map.shards.size()) return refused("no such shard");
  const auto& place = seen.place(shard.value);
  const auto name = "shard " + std::to_string(shard.value);
  const auto on = [&](node_id node) {
    return std::find_if(place.voters.begin(), place.voters.end(), [&](const auto& v) { return v.node == node; });
  };
  const auto old = on(from);
  if (old == place.voters.end()) return refused(name + " has no voter on " + name_of(view, from));
  if (on(to) != place.voters.end()) return refused(name + " is on " + name_of(view, to) + " already");
  if (seen.disk(to) == membership::disk_condition::hung)
    return refused(name_of(view, to) + " cannot accept replicas: its disk is hung");
  if (!seen.takes(to)) return refused(name_of(view, to) + " cannot accept replicas: it is down, draining or leaving");
  if (seen.a_zone_is_gone())
    return refused("a whole zone is down; replicas cannot move until one of its nodes is back");
  if (!place.newcomers.empty()) return refused(name + " is already being moved");
  if (place.voters.size() < 3) return refused(name + " has only one voter until the cluster has three nodes");
  const auto* const r = seen.report(shard.value);
  if (r == nullptr) return refused(name + " has no leader");
  std::vector<node_id> now, then;
  for (const auto& v : place.voters) {
    now.push_back(v.node);
    then.push_back(v.node == from ? to : v.node);
  }
  if (seen.spread(then) < seen.spread(now)) return refused(name + " would have two replicas in one zone");
  std::map<node_id, std::size_t> held;
  for (const auto& target : target_of(seen)) {
    for (const auto& s : target.slots) ++held[s.to];
  }
  if (seen.takes(from) && held[to] + 1 >= held[from] - 1 + 2) {
    return refused(name_of(view, to) + " holds " + counted(held[to], "replica") + " and " + name_of(view, from) + " " +
                   std::to_string(held[from]) + ": balancing would move the replica back");
  }
  request_plan out;
  out.bytes = r->bytes;
  out.replicas = {{shard, from, to, r->bytes}};
  out.steps = {add_learner{shard, {view.map.next_replica, to}, old->replica}};
  out.summary =
      name + " moves from " + name_of(view, from) + " to " + name_of(view, to) + " (" + size_text(r->bytes) + ").";
  return out;
}

request_plan transfer_plan(const cluster_view& view, shard_id shard, node_id to) {
  const view_index seen(view);
  if (shard.value >= view.map.shards.size()) return refused("no such shard");
  const auto name = "shard " + std::to_string(shard.value);
  const auto* const r = seen.report(shard.value);
  if (r == nullptr) return refused(name + " has no leader");
  if (r->leader == to) return refused(name_of(view, to) + " leads " + name + " already");
  if (r->changing || !r->config.leaving.empty()) return refused(name + " is currently changing its voters or leader");
  const auto& voters = r->config.voters;
  const auto at = std::find_if(voters.begin(), voters.end(), [&](const auto& v) { return v.node == to; });
  if (at == voters.end()) return refused(name + " has no voter on " + name_of(view, to));
  if (const auto disk = seen.disk(to); disk != membership::disk_condition::ok)
    return refused(name_of(view, to) + " cannot become a leader: its disk is " + std::string(to_string(disk)));
  if (!seen.takes(to)) return refused(name_of(view, to) + " cannot become a leader: it is down, draining or leaving");
  if (!seen.ready(shard.value, *at)) return refused(name_of(view, to) + " has not caught up with " + name);
  request_plan out;
  if (seen.place(shard.value).pinned_to() != to) out.steps.push_back(pin_leader{shard, to});
  out.steps.push_back(transfer{shard, r->leader, to});
  out.leaders = {{shard, r->leader, to, 0}};
  out.summary = name + " changes its leader from " + name_of(view, r->leader) + " to " + name_of(view, to) + ".";
  return out;
}

request_plan unpin_plan(const cluster_view& view, shard_id shard) {
  if (shard.value >= view.map.shards.size()) return refused("no such shard");
  const auto name = "shard " + std::to_string(shard.value);
  const auto& place = view.map.shards[shard.value];
  if (!place.pinned) return refused("the leader of " + name + " is not pinned");
  request_plan out;
  out.steps.push_back(pin_leader{shard, {}});
  out.summary = name + " is unpinned from " + name_of(view, place.pinned_to()) + "; balancing may move its leader.";
  return out;
}

std::vector<step> pin_steps(const cluster_view& view, shard_id shard, node_id to) {
  if (shard.value >= view.map.shards.size()) return {};
  if (to.value == 0) return unpin_plan(view, shard).steps;
  const auto& place = view.map.shards[shard.value];
  if (std::ranges::find(place.leaders, to) == place.leaders.end()) return {};
  if (auto whole = transfer_plan(view, shard, to); whole.allowed()) return std::move(whole.steps);
  if (place.pinned_to() == to) return {};
  return {pin_leader{shard, to}};
}

request_plan rebalance_plan(const cluster_view& view) {
  request_plan out;
  if (view.map.epoch == 0) return refused("there is no cluster yet");
  const view_index seen(view);
  out.replicas = copies_of(seen, target_of(seen), out.bytes);
  const auto orders = leader_orders(seen);
  for (const auto& r : view.shards) {
    if (r.shard.value >= orders.size()) continue;
    const auto first = orders[r.shard.value].front();
    if (first != r.leader && seen.may_lead(first)) out.leaders.push_back({r.shard, r.leader, first, 0});
  }
  out.summary = counted(out.replicas.size(), "replica") + " (" + size_text(out.bytes) + ") and " +
                counted(out.leaders.size(), "leader") + " to move.";
  return out;
}

} // namespace burrow::placement
