// What a step makes of the map, and of a log line.
#include "cluster/placement/planner.hpp"

#include "cluster/base/assert.hpp"

#include <algorithm>

namespace burrow::placement {
namespace {

struct applying {
  shard_map& map;
  std::vector<node_entry>& nodes;

  shard_place& place(shard_id shard) const {
    BURROW_ASSERT(shard.value < map.shards.size());
    return map.shards[shard.value];
  }

  void operator()(const add_learner& s) const {
    BURROW_ASSERT(s.who.replica >= map.next_replica);
    place(s.shard).newcomers.push_back({s.who, s.instead_of});
    map.next_replica = {s.who.replica.value + 1};
  }
  void operator()(const drop_learner& s) const {
    auto& all = place(s.shard).newcomers;
    all.erase(std::remove_if(all.begin(), all.end(), [&](const newcomer& c) { return c.who == s.who; }), all.end());
  }
  void operator()(const note_voters& s) const {
    auto& p = place(s.shard);
    p.voters = s.voters;
    p.noted = s.at;
    const auto votes = [&](auto&& fits) { return std::any_of(p.voters.begin(), p.voters.end(), fits); };
    const auto done = [&](const newcomer& c) {
      return votes([&](const raft::member& v) { return v.replica == c.who.replica; }) ||
             (c.instead_of.value != 0 && !votes([&](const raft::member& v) { return v.replica == c.instead_of; })) ||
             (c.instead_of.value == 0 && votes([&](const raft::member& v) { return v.node == c.who.node; }));
    };
    p.newcomers.erase(std::remove_if(p.newcomers.begin(), p.newcomers.end(), done), p.newcomers.end());
    // Who still votes keeps its place in the order, until the next plan sees to it.
    std::vector<node_id> order;
    for (const auto n : p.leaders) {
      if (votes([&](const raft::member& v) { return v.node == n; })) order.push_back(n);
    }
    for (const auto& v : p.voters) {
      if (std::find(order.begin(), order.end(), v.node) == order.end()) order.push_back(v.node);
    }
    p.pinned = p.pinned && order.front() == p.leaders.front();
    const auto zone = preferred_zone(p, nodes);
    p.leaders = std::move(order);
    if (p.preferred != zone_reason::none) keep_zone(p, zone);
  }
  /// A preferred zone lasts as long as it has a voter.
  void keep_zone(shard_place& p, const zone_id& zone) const {
    const auto heir = std::ranges::find_if(p.leaders, [&](node_id node) {
      const auto* const entry = find(nodes, node);
      return entry != nullptr && entry->zone == zone;
    });
    if (heir == p.leaders.end())
      p.preferred = zone_reason::none;
    else
      std::rotate(p.leaders.begin(), heir, heir + 1);
  }
  void operator()(const set_leaders& s) const { place(s.shard).leaders = s.order; }
  void operator()(const pin_leader& s) const {
    auto& p = place(s.shard);
    const auto chosen = std::ranges::find(p.leaders, s.node);
    p.pinned = chosen != p.leaders.end();
    if (!p.pinned) return;
    std::rotate(p.leaders.begin(), chosen, chosen + 1);
    p.preferred = zone_reason::none;
  }
  void operator()(const prefer_zone& s) const {
    auto& p = place(s.shard);
    const auto chosen = std::ranges::find(p.leaders, s.node);
    p.preferred = chosen == p.leaders.end() ? zone_reason::none : s.reason;
    if (chosen != p.leaders.end()) std::rotate(p.leaders.begin(), chosen, chosen + 1);
  }
  void operator()(const mark_gone& s) const {
    for (auto& e : nodes) {
      if (e.node == s.node) e.state = node_state::gone;
    }
  }
  void operator()(const change_members&) const {}
  void operator()(const transfer&) const {}
};

struct telling {
  const std::vector<node_entry>& nodes;

  std::string name(node_id node) const {
    const auto* const e = find(nodes, node);
    return e == nullptr ? "an unknown node" : e->name;
  }
  std::string list(const std::vector<node_id>& of) const {
    std::string out;
    for (const auto n : of) out += (out.empty() ? "" : " ") + name(n);
    return out;
  }
  std::string list(const std::vector<raft::member>& of) const {
    std::vector<node_id> all;
    for (const auto& m : of) all.push_back(m.node);
    return list(all);
  }

  std::string operator()(const add_learner& s) const { return "copy to " + name(s.who.node); }
  std::string operator()(const drop_learner& s) const { return "copy to " + name(s.who.node) + " cancelled"; }
  std::string operator()(const note_voters& s) const { return "voters are " + list(s.voters); }
  std::string operator()(const set_leaders& s) const { return "preferred leaders " + list(s.order); }
  std::string operator()(const pin_leader& s) const {
    return s.node.value == 0 ? "leader unpinned" : "leader pinned to " + name(s.node);
  }
  std::string operator()(const prefer_zone& s) const {
    const auto* const leader = find(nodes, s.node);
    if (leader == nullptr) return "no preferred zone any more";
    return "preferred zone " + leader->zone +
           (s.reason == zone_reason::setting ? ", set by a queue" : ", where most requests come from");
  }
  std::string operator()(const mark_gone& s) const { return name(s.node) + " is empty and has left the cluster"; }
  std::string operator()(const change_members& s) const {
    return "changing voters to " + list(s.voters) + (s.learners.empty() ? "" : ", learners " + list(s.learners));
  }
  std::string operator()(const transfer& s) const { return "leadership from " + name(s.from) + " to " + name(s.to); }
};

/// More of them are counted, not named.
constexpr std::size_t shards_named_max = 8;

std::string shards_text(std::vector<shard_id> shards) {
  std::sort(shards.begin(), shards.end());
  shards.erase(std::unique(shards.begin(), shards.end()), shards.end());
  if (shards.size() > shards_named_max) return std::to_string(shards.size()) + " shards";
  std::string out = shards.size() == 1 ? "shard " : "shards ";
  for (const auto s : shards) out += (s == shards.front() ? "" : ", ") + std::to_string(s.value);
  return out;
}

} // namespace

next_state applied(shard_map map, std::vector<node_entry> nodes, const std::vector<step>& steps) {
  const auto before = map;
  for (const auto& s : steps) std::visit(applying{map, nodes}, s);
  if (!(map == before)) ++map.epoch;
  return {std::move(map), std::move(nodes)};
}

void remember(std::vector<transfer_seen>& transfers, const std::vector<step>& steps, instant now,
              const planner_options& options) {
  const auto kept = std::max(options.transfer_again, duration(std::chrono::seconds(1)));
  const auto over = [&](const transfer_seen& t) { return now - t.at >= kept; };
  transfers.erase(std::remove_if(transfers.begin(), transfers.end(), over), transfers.end());
  for (const auto& s : steps) {
    if (const auto* const t = std::get_if<transfer>(&s)) transfers.push_back({t->shard, t->from, t->to, now});
  }
}

void saw(node_seen& node, membership::member_state state, instant now, const planner_options& options) {
  using membership::member_state;
  if (node.state == state) return;
  if (node.state == member_state::alive) {
    if (now - node.fell >= options.falls_kept) node.falls = 0;
    // A node is often suspected again while its connections are set up. It had not been given any leadership yet.
    if (now - node.since >= options.steady) ++node.falls;
    node.fell = now;
  }
  node.state = state;
  node.since = now;
}

void step_lines::add(const std::vector<step>& steps, const std::vector<node_entry>& nodes, instant now) {
  for (const auto& one : steps) {
    if (std::holds_alternative<note_voters>(one)) continue;
    auto text = std::visit(telling{nodes}, one);
    auto at = std::find_if(lines_.begin(), lines_.end(), [&](const line& l) { return l.text == text; });
    if (at == lines_.end()) at = lines_.insert(lines_.end(), {std::move(text), {}, now, now});
    at->last = now;
    std::visit([&](const auto& s) {
      if constexpr (requires { s.shard; }) at->shards.push_back(s.shard);
    }, one);
  }
}

std::vector<std::string> step_lines::due(instant now) {
  std::vector<std::string> out;
  for (auto at = lines_.begin(); at != lines_.end();) {
    if (now - at->last < quiet && now - at->first < longest) {
      ++at;
      continue;
    }
    out.push_back(at->shards.empty() ? at->text : shards_text(at->shards) + ": " + at->text);
    at = lines_.erase(at);
  }
  return out;
}

} // namespace burrow::placement
