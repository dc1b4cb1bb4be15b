#include "node/admin/doctor/cluster_doctor.hpp"

#include "cluster/placement/requests.hpp"
#include "cluster/placement/safety.hpp"
#include "node/admin/doctor/identity_doctor.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <map>

namespace burrow {
namespace {

using namespace placement;
using membership::member_state;

constexpr double clock_warn_s = 0.25, clock_bad_s = 5;

class cluster_examiner {
public:
  explicit cluster_examiner(const cluster_facts& facts) : f(facts) {
    for (const auto& n : f.view.nodes)
      if (n.state != node_state::gone) nodes_.push_back(&n);
    for (const auto& r : f.view.shards) reports_[r.shard.value] = &r;
  }

  std::vector<finding> run() {
    metadata();
    members();
    former_members();
    links();
    shards();
    safety();
    zones();
    leaders();
    versions();
    clocks();
    auth();
    for (const auto& r : f.reports) out.insert(out.end(), r.findings.begin(), r.findings.end());
    return std::move(out);
  }

private:
  void say(severity how, const char* check, std::string object, std::string evidence, std::string advice = {}) {
    out.push_back({how, check, std::move(object), std::move(evidence), std::move(advice), {}});
  }
  [[nodiscard]] std::string name(node_id node) const {
    const auto* const e = find(f.view.nodes, node);
    return e == nullptr ? fmt::format("{:016x}", node.value) : e->name;
  }
  [[nodiscard]] member_state state_of(node_id node) const {
    const auto at = std::ranges::find(f.view.seen, node, &node_seen::node);
    return at == f.view.seen.end() ? member_state::dead : at->state;
  }
  [[nodiscard]] bool is_here(node_id node) const { return membership::is_here(state_of(node)); }
  [[nodiscard]] zone_id zone(node_id node) const {
    const auto* const e = find(f.view.nodes, node);
    return e == nullptr ? zone_id{} : e->zone;
  }

  [[nodiscard]] static bool lacks_control_link(const node_report& report) {
    return std::ranges::any_of(report.findings, [](const finding& one) { return one.check == "links"; });
  }

  void metadata() {
    if (f.whole)
      return say(severity::ok, "metadata", "shard 0",
                 fmt::format("leader {}, epoch {}", leader_of(0), f.view.map.epoch));
    std::vector<std::string> holders;
    if (!f.view.map.shards.empty())
      for (const auto& v : f.view.map.shards.front().voters) holders.push_back(name(v.node));
    say(severity::bad, "metadata", "shard 0",
        "no leader, or the leader does not respond; replicas cannot move and nodes cannot join",
        std::ranges::any_of(f.reports, lacks_control_link)
            ? "restore the control connections first (see links): the leader is reached through them"
            : fmt::format("start or reconnect a majority of its nodes: {}", listed(holders)));
  }

  [[nodiscard]] std::string leader_of(std::uint16_t shard) const {
    const auto at = reports_.find(shard);
    return at == reports_.end() ? "unknown" : name(at->second->leader);
  }

  [[nodiscard]] std::string join_address() const {
    const auto* const asked = find(f.view.nodes, f.asked);
    return asked == nullptr ? "ADDRESS" : asked->cluster;
  }

  /// Decommissioning needs a leader of shard 0, and other nodes that can take the replicas.
  [[nodiscard]] std::string advice_if_lost(const node_entry& node) const {
    if (!f.whole) return "restore a majority first; if too few nodes are left for that, see burrow recover --help";
    if (decommission_plan(f.view, node.node).allowed()) return "run burrow node decommission " + node.name;
    return fmt::format("replace it by a node with the same name and an empty data directory: burrow serve --node {} "
                       "--zone {} --join {}",
                       node.name, node.zone, join_address());
  }

  /// A decommissioned node runs for a moment longer, so only a replaced one is reported by the others.
  void former_members() {
    for (const auto& node : f.view.nodes) {
      if (node.state != node_state::gone) continue;
      const bool is_replaced = std::ranges::count(nodes_, node.name, &node_entry::name) > 0;
      if (node.node != f.asked && !(is_replaced && state_of(node.node) == member_state::alive)) continue;
      say(severity::bad, "members", node.name,
          fmt::format("the node runs on a data directory from before it was {}, and stores nothing for the cluster",
                      is_replaced ? "replaced" : "decommissioned"),
          is_replaced ? "stop it, then start it with its newer data directory, or else with an empty one"
                      : "stop it; to add it again, start it with an empty data directory");
    }
  }

  void members() {
    const auto before = out.size();
    for (const auto* n : nodes_) {
      const auto up = state_of(n->node);
      if (up == member_state::dead)
        say(severity::bad, "members", n->name, "the node is down: it does not respond",
            "start it or check the network; if it is permanently lost, " + advice_if_lost(*n));
      else if (up == member_state::left)
        say(severity::warn, "members", n->name, "the node was shut down cleanly",
            "start it again; if it will not return, " + advice_if_lost(*n));
      else if (up == member_state::suspect)
        say(severity::warn, "members", n->name, "the node is not responding", "check its load and its network");
      if (const auto disk = disk_of(f.view, n->node); disk == membership::disk_condition::hung)
        say(severity::bad, "members", n->name, "the node's disk is hung: its replicas do not count for a majority",
            "check its disk and its kernel's log, and keep the other nodes running");
      else if (disk != membership::disk_condition::ok)
        say(severity::warn, "members", n->name,
            fmt::format("the node's disk is {}: its leaders move to nodes that have space", to_string(disk)),
            "free or add disk space there");
      const auto report = std::ranges::find(f.reports, n->node, &node_report::node);
      if (is_here(n->node) && report != f.reports.end() && !report->answered)
        say(severity::warn, "members", n->name, "the node did not report its findings within 4 s, although it is up",
            "on its own machine, run burrow doctor --node " + n->name);
      if (n->state == node_state::draining)
        say(severity::warn, "members", n->name, "the node is drained: it leads no shards and gets no new replicas",
            fmt::format("after the maintenance, run burrow node drain {} --undo", n->name));
      if (n->state == node_state::leaving) say(severity::ok, "members", n->name, "the node is being decommissioned");
    }
    if (out.size() == before)
      say(severity::ok, "members", "all",
          fmt::format("{} {} up", nodes_.size(), nodes_.size() == 1 ? "node is" : "nodes are"));
  }

  /// Only the data links of the node that runs the check; run it on the other nodes for theirs. Each node reports its
  /// missing control links itself.
  void links() {
    std::vector<std::string> without;
    std::size_t others = 0;
    for (const auto* n : nodes_) {
      if (n->node == f.asked || !is_here(n->node)) continue;
      ++others;
      if (!f.linked.contains(n->node)) without.push_back(fmt::format("{} ({})", n->name, n->cluster));
    }
    if (!without.empty())
      return say(severity::bad, "links", listed(without), fmt::format("no data connection to {}", name(f.asked)),
                 "open the data port (the cluster port plus one) in at least one direction; the log and "
                 "burrow_plane_refusals_total show what was refused");
    if (std::ranges::any_of(f.reports, lacks_control_link)) return;
    say(severity::ok, "links", "both transports",
        fmt::format("{} is connected to {}", name(f.asked),
                    others == 0   ? "no other node: it is the only one up"
                    : others == 1 ? "the other node"
                    : others == 2 ? "both other nodes"
                                  : fmt::format("all {} other nodes", others)));
  }

  void shards() {
    if (!f.whole) return;
    std::vector<std::string> stopped, lagging, damaged, silent;
    for (const auto s : can_lose(f.view).stopped) stopped.push_back(std::to_string(s.value));
    std::size_t copying = 0;
    for (const auto& [number, r] : reports_) {
      bool lags = false, hurt = false, quiet = false;
      for (const auto& m : r->members) {
        copying += m.installing ? 1 : 0;
        hurt = hurt || m.damaged;
        quiet = quiet || !m.heard;
        lags = lags || (m.heard && !m.installing && !m.caught_up);
      }
      if (lags) lagging.push_back(std::to_string(number));
      if (hurt) damaged.push_back(std::to_string(number));
      if (quiet) silent.push_back(std::to_string(number));
    }
    const auto before = out.size();
    if (!stopped.empty() && std::ranges::any_of(f.reports, lacks_control_link))
      say(severity::bad, "replicas", "shards " + listed(stopped), "no report from a leader; they may still serve",
          "restore the control connections first (see links): leaders report through them");
    else if (!stopped.empty())
      say(severity::bad, "replicas", "shards " + listed(stopped),
          "no leader or no majority: these shards are unavailable",
          "start or repair the nodes that store them; see burrow shards --problems");
    if (!damaged.empty())
      say(severity::bad, "replicas", "shards " + listed(damaged), "a replica is damaged and no longer votes",
          "check the disk of its node (see burrow shards --problems); the replica is replaced automatically if the "
          "others are intact");
    if (!silent.empty())
      say(severity::warn, "replicas", "shards " + listed(silent), "a replica does not respond to its leader",
          "find it with burrow shards --problems; a node that is down for 10 minutes is replaced within its zone");
    if (!lagging.empty())
      say(severity::warn, "replicas", "shards " + listed(lagging), "a replica lags behind its leader",
          "check the disk and the load of its node; see burrow shards --problems");
    if (out.size() == before)
      say(severity::ok, "replicas", "all shards",
          copying == 0 ? "every replica responds and is up to date"
                       : fmt::format("{} replicas are being copied", copying));
  }

  void safety() {
    if (!f.whole) return;
    const auto loss = can_lose(f.view);
    const auto seen = loss.any_node ? "the cluster can lose " + loss.text : loss.said;
    if (!loss.stopped.empty() || loss.any_node || nodes_.size() < 2) return say(severity::ok, "safety", "all", seen);
    std::vector<std::string> needed;
    for (const auto n : loss.needed_nodes) needed.push_back(name(n));
    say(severity::warn, "safety", listed(needed),
        fmt::format("{}; shards stop without {}", seen, needed.size() == 1 ? "this node" : "any one of these nodes"),
        nodes_.size() < 3 ? "add a third node: burrow serve --node NAME --zone ZONE --join " + join_address()
                          : "keep these nodes running until every replica responds and is up to date");
  }

  void zones() {
    std::map<zone_id, std::size_t> held;
    for (const auto* n : nodes_)
      if (n->state == node_state::storage || n->state == node_state::draining) ++held[n->zone];
    if (nodes_.size() < 3) return say(severity::ok, "zones", "all", "zones do not matter with fewer than three nodes");
    const auto before = out.size();
    std::string counts;
    std::size_t most = 0, least = nodes_.size();
    for (const auto& [z, count] : held) {
      counts += fmt::format("{}{}: {}", counts.empty() ? "" : ", ", z, count);
      most = std::max(most, count);
      least = std::min(least, count);
    }
    if (held.size() < 3)
      say(severity::warn, "zones", "cluster",
          fmt::format("the nodes are in {} zone{} ({}): losing one zone may stop the cluster", held.size(),
                      held.size() == 1 ? "" : "s", counts),
          "start nodes in a third zone with --zone");
    else if (most >= 2 * least && most - least > 1)
      say(severity::warn, "zones", "cluster",
          fmt::format("the zones differ in size ({}): each zone stores a replica of every shard, so the nodes of the "
                      "smallest zone have the highest load",
                      counts),
          "add nodes to the smaller zones");
    std::vector<std::string> sharing;
    for (std::size_t i = 0; i < f.view.map.shards.size() && held.size() >= 3; ++i) {
      const auto& voters = f.view.map.shards[i].voters;
      std::set<zone_id> in;
      for (const auto& v : voters) in.insert(zone(v.node));
      if (in.size() < voters.size()) sharing.push_back(std::to_string(i));
    }
    if (!sharing.empty())
      say(severity::warn, "zones", "shards " + listed(sharing), "two replicas are in the same zone",
          "see the planned moves with burrow rebalance --dry-run; nothing moves while a zone is down");
    if (out.size() == before)
      say(severity::ok, "zones", "all", fmt::format("{}; no shard has two replicas in one zone", counts));
  }

  void leaders() {
    if (!f.whole) return;
    std::map<node_id, std::size_t> led;
    for (const auto* n : nodes_)
      if (n->state == node_state::storage && is_here(n->node) &&
          disk_of(f.view, n->node) == membership::disk_condition::ok)
        led[n->node] = 0;
    if (led.size() < 3) return; // only one of two nodes has votes
    for (const auto& [number, r] : reports_)
      if (const auto at = led.find(r->leader); at != led.end()) ++at->second;
    std::string counts;
    std::size_t most = 0;
    node_id who;
    for (const auto& [node, count] : led) {
      counts += fmt::format("{}{} {}", counts.empty() ? "" : ", ", name(node), count);
      if (count > most) most = count, who = node;
    }
    // Leaders go home after half a minute of calm; one node with half as many again as its share is worth a look.
    const auto share = static_cast<double>(f.view.map.shards.size()) / static_cast<double>(led.size());
    const auto pinned = static_cast<double>(std::ranges::count_if(f.view.map.shards, [&](const shard_place& p) {
      return (p.pinned || p.preferred != zone_reason::none) && p.leaders.front() == who;
    }));
    if (f.view.map.shards.size() > 8 && static_cast<double>(most) > std::max(1.5 * share + 2, pinned))
      return say(severity::warn, "leaders", name(who), "the node leads more than its share of shards: " + counts,
                 "no action is needed: leaders are rebalanced once the replicas have caught up, unless disks are slow; "
                 "see burrow rebalance --dry-run");
    say(severity::ok, "leaders", "all", "shards led per node: " + counts);
  }

  void versions() {
    std::map<std::string, std::vector<std::string>> by;
    for (const auto* n : nodes_) by[n->version].push_back(n->name);
    if (by.size() <= 1)
      return say(severity::ok, "versions", "all", by.empty() ? "none" : "every node runs " + by.begin()->first);
    std::string seen;
    for (const auto& [version, names] : by)
      seen += fmt::format("{}{} on {}", seen.empty() ? "" : "; ", version.empty() ? "?" : version, listed(names));
    say(severity::warn, "versions", "cluster", seen, "finish the upgrade, one node at a time");
  }

  /// By what each node says of itself. One that asks for no keys lets everybody into all accounts.
  void auth() {
    std::map<std::string, std::vector<std::string>> by;
    for (const auto& r : f.reports) {
      const auto mode = std::ranges::find(r.findings, auth_check, &finding::check);
      if (r.answered && mode != r.findings.end()) by[mode->object].push_back(name(r.node));
    }
    if (by.size() < 2) return;
    std::string seen;
    for (const auto& [mode, names] : by)
      seen += fmt::format("{}{} on {}", seen.empty() ? "" : "; ", mode, listed(names));
    say(severity::warn, auth_check, "cluster", seen,
        "set auth = keys on every node and restart them one at a time; any client that reaches a node without it has "
        "full access to all accounts");
  }

  /// Against the median of all, so that the one that is off is named, whichever is asked.
  void clocks() {
    std::vector<const node_report*> known;
    for (const auto& r : f.reports)
      if (r.answered) known.push_back(&r);
    if (known.size() < 2) return say(severity::ok, "clocks", "all", "no other node to compare with");
    std::ranges::sort(known, {}, &node_report::ahead_s);
    const auto* const middle = known[(known.size() - 1) / 2];
    double widest = 0;
    const auto before = out.size();
    for (const auto* r : known) {
      if (r == middle) continue;
      const double within = r->within_s + middle->within_s, off = r->ahead_s - middle->ahead_s;
      widest = std::max(widest, within);
      const double sure = std::abs(off) - within;
      if (sure <= clock_warn_s) continue;
      say(sure > clock_bad_s ? severity::bad : severity::warn, "clocks", name(r->node),
          fmt::format("{:.2f} s {} {} (within {:.0f} ms)", std::abs(off), off > 0 ? "ahead of" : "behind",
                      known.size() == 2 ? name(middle->node) : "most others", std::ceil(within * 1e3)),
          fmt::format("correct the clock on {}, and run a time service there, such as systemd-timesyncd or chrony",
                      name(r->node)));
    }
    if (out.size() == before)
      say(severity::ok, "clocks", "all", fmt::format("at most {:.0f} ms apart (within {:.0f} ms)",
          (known.back()->ahead_s - known.front()->ahead_s) * 1e3, std::ceil(widest * 1e3)));
  }

  const cluster_facts& f;
  std::vector<const node_entry*> nodes_;
  std::map<std::uint16_t, const shard_seen*> reports_;
  std::vector<finding> out;
};

} // namespace

std::vector<finding> diagnose_cluster(const cluster_facts& facts) { return cluster_examiner(facts).run(); }

std::vector<finding> diagnose_control_links(const std::vector<missing_link>& missing) {
  std::vector<finding> findings;
  findings.reserve(missing.size());
  for (const auto& link : missing)
    findings.push_back({severity::bad, "links", fmt::format("{} ({})", link.name, link.address),
                        "no control connection: " + link.reason,
                        "open the cluster port in at least one direction, and check the certificates of both nodes"});
  return findings;
}

std::vector<finding> diagnose_join(const join_facts& facts) {
  const auto foreign = fmt::format("{}", fmt::join(facts.foreign, ", "));
  if (!foreign.empty() && facts.is_on_hold)
    return {
        {severity::bad, "join", foreign,
         "another cluster is running there, so this restored node serves no messages; they could be delivered twice",
         "restore on one node only: stop all other nodes, empty their data directories and start them again. To keep "
         "the other cluster instead, do that with this node. If that cluster is unrelated, remove it from join and "
         "restart this node. Also restart it if this finding remains after the others have stopped or moved"}};
  if (!foreign.empty())
    return {
        {severity::bad, "join", foreign,
         "another cluster is running there; it does not share this node's queues and messages",
         "choose the cluster to keep, and save what you need from the other with burrow queue export. Then stop its "
         "nodes, empty their data directories and start them again. If that cluster is unrelated, remove it from "
         "join and restart this node"}};
  if (!facts.is_on_hold && !facts.callers.empty())
    return {
        {severity::bad, "join", fmt::format("{}", fmt::join(facts.callers, ", ")),
         "another cluster expects one of its nodes at this address; it does not share this node's queues and messages",
         "choose the cluster to keep. If this node was meant to replace that one, save its messages with burrow "
         "queue export, stop it, empty its data directory, and start it with join set to a member of that cluster. "
         "Otherwise stop those nodes, or remove this address from their members and from their join"}};
  if (!facts.is_on_hold || facts.awaited.empty()) return {};
  return {{severity::warn, "join", fmt::format("{}", fmt::join(facts.awaited, ", ")),
           "no response yet; this restored node waits up to a minute in case the backup was restored there too",
           "start these nodes with empty data directories, or wait"}};
}

} // namespace burrow
