#include "cluster/placement/safety.hpp"

#include "cluster/placement/view_index.hpp"

#include <algorithm>
#include <functional>
#include <map>

namespace burrow::placement {
namespace {

/// Whether the shard goes on with those voters that answer and are not struck out. A shard without a leader's report
/// has none.
bool goes_on(const view_index& seen, std::size_t n, const std::function<bool(node_id)>& struck) {
  const auto* const r = seen.report(n);
  if (r == nullptr) return false;
  for (const auto* const set : {&r->config.voters, &r->config.leaving}) {
    const auto count = std::count_if(set->begin(), set->end(), [&](const raft::member& v) {
      return seen.answers(n, v) && !struck(v.node);
    });
    if (!set->empty() && static_cast<std::size_t>(count) * 2 <= set->size()) return false;
  }
  return true;
}

bool all_go_on(const view_index& seen, const std::function<bool(node_id)>& struck) {
  for (std::size_t n = 0; n < seen.view.map.shards.size(); ++n) {
    if (!goes_on(seen, n, struck)) return false;
  }
  return true;
}

std::string hint_of(const view_index& seen, const loss& out) {
  if (!out.stopped.empty()) {
    return std::to_string(out.stopped.size()) + (out.stopped.size() == 1 ? " shard has" : " shards have") +
           " no majority";
  }
  std::size_t staying = 0;
  for (const auto& e : seen.view.nodes) {
    if (!seen.stays(e.node)) continue;
    ++staying;
    if (!seen.up(e.node)) return e.name + " is down";
  }
  if (staying < 2) return "add two more nodes";
  if (staying < 3) return "add a third node";
  if (!out.any_node) return "replicas are being copied";
  return out.any_zone || seen.zones() >= 3 ? "" : "add nodes in a third zone";
}

/// Zones of which no node answers, and nodes that do not in other zones: "zone a is down, n5 is down".
std::string missing(const view_index& seen) {
  std::map<zone_id, std::vector<const node_entry*>> silent;
  std::map<zone_id, std::size_t> all;
  for (const auto& e : seen.view.nodes) {
    if (!seen.stays(e.node)) continue;
    ++all[e.zone];
    if (!seen.alive(e.node)) silent[e.zone].push_back(&e);
  }
  std::string out;
  const auto add = [&](const std::string& what) { out += (out.empty() ? "" : ", ") + what + " is down"; };
  for (const auto& [zone, nodes] : silent) {
    if (nodes.size() == all[zone] && all.size() > 1) add("zone " + zone);
    else for (const auto* const e : nodes) add(e->name);
  }
  return out;
}

std::string sentence(const view_index& seen, const loss& out) {
  if (out.any_node || out.any_zone) return out.text;
  auto why = missing(seen);
  if (why.empty() && seen.view.nodes.size() < 2) why = "this is the only node";
  return "no node may fail: " + (why.empty() ? out.hint : why);
}

} // namespace

loss can_lose(const cluster_view& view) {
  const view_index seen(view);
  loss out;
  const auto nobody = [](node_id) { return false; };
  // Who is only suspected has mostly failed: nobody may count on it when the next one does.
  const auto silent = [&](node_id n) { return !seen.alive(n); };
  for (std::size_t n = 0; n < view.map.shards.size(); ++n) {
    if (!goes_on(seen, n, nobody)) out.stopped.push_back({static_cast<std::uint16_t>(n)});
  }
  std::set<zone_id> zones;
  for (const auto& e : view.nodes) {
    if (e.state == node_state::gone) continue;
    zones.insert(e.zone);
    if (!all_go_on(seen, [&](node_id n) { return n == e.node || silent(n); })) out.needed_nodes.push_back(e.node);
  }
  for (const auto& z : zones) {
    if (!all_go_on(seen, [&](node_id n) { return seen.zone(n) == z || silent(n); })) out.needed_zones.push_back(z);
  }
  const bool works = out.stopped.empty() && !view.map.shards.empty();
  out.any_node = works && out.needed_nodes.empty();
  out.any_zone = works && out.needed_zones.empty() && zones.size() > 1;
  out.text = out.any_zone ? "1 zone, or any 1 node" : out.any_node ? "any 1 node" : "nothing";
  out.hint = hint_of(seen, out);
  out.said = sentence(seen, out);
  return out;
}

std::vector<shard_id> only_voter_of(const shard_map& map, node_id node) {
  std::vector<shard_id> out;
  for (std::size_t n = 0; n < map.shards.size(); ++n) {
    const auto& voters = map.shards[n].voters;
    if (voters.size() == 1 && voters.front().node == node) out.push_back({static_cast<std::uint16_t>(n)});
  }
  return out;
}

} // namespace burrow::placement
