// /admin/v1/status: how the node is.
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/api/view_gaps.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/metrics/cluster_health.hpp"
#include "node/base/resource_usage.hpp"
#include "node/version.hpp"

#include "cluster/placement/route.hpp"
#include "cluster/placement/safety.hpp"
#include "cluster/replica/log/stored_applied.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;
constexpr std::uint32_t accounts_counted_max = 1000; ///< beyond them the backlog says that it is a lower bound

struct shard_counts {
  std::size_t leads = 0, running = 0, damaged = 0, quarantined = 0;
  std::uint64_t commands = 0, entries = 0;
  json off = json::array(), ahead = json::array();
};

shard_counts count(const node_status& known) {
  shard_counts out;
  for (const auto& shard : known.shards) {
    const auto& r = shard.replica;
    out.leads += r.leads ? 1 : 0;
    out.running += shard.running ? 1 : 0;
    out.damaged += r.damaged ? 1 : 0;
    out.quarantined += r.quarantined ? 1 : 0;
    out.commands += r.commands_applied;
    out.entries += r.entries_applied;
    if (r.damaged || r.quarantined)
      out.off.push_back({{"shard", shard.shard.value}, {"state", r.damaged ? "damaged" : "quarantined"},
                         {"why", shard.why}});
    if (r.time_ahead > duration{0})
      out.ahead.push_back({{"shard", shard.shard.value},
                           {"seconds", std::chrono::duration<double>(r.time_ahead).count()}});
  }
  return out;
}

/// How many shards here run which version of the queue machine.
json machine_versions(const store& data, const node_status& known) {
  std::map<std::uint16_t, std::size_t> machines;
  for (const auto& shard : known.shards)
    if (shard.running) ++machines[stored_applied(data, shard.shard).machine_version];
  json out = json::array();
  for (const auto& [version, count] : machines) out.push_back({{"version", version}, {"shards", count}});
  return out;
}

json backlog(const usage_page& stored) {
  std::uint64_t messages = 0, bytes = 0, queues = 0;
  for (const auto& [name, u] : stored.accounts) {
    messages += u.messages;
    bytes += u.bytes;
    queues += u.queues;
  }
  return {{"messages", messages}, {"bytes", bytes}, {"queues", queues},
          {"exact", stored.exact && stored.next.empty()}};
}

std::int64_t seconds_since(std::chrono::steady_clock::time_point then) {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - then).count();
}

void add_problem(json& out, const char* state, std::string text) {
  if (out["state"] != "failing") out["state"] = state;
  out["problems"].push_back(std::move(text));
}

/// What may be lost, and who is there. Of a lone node: nothing, and nobody.
void describe_cluster(const admin_context& admin, json& out) {
  const auto seen = admin.cluster();
  if (admin.facts.cluster && !seen) {
    out["can_lose"] = out["can_lose_text"] = "unknown: this node has no view of the cluster";
    return;
  }
  if (!admin.facts.cluster) {
    out["can_lose"] = "nothing";
    out["can_lose_text"] = "no node may fail: this is the only node";
    return;
  }
  const auto* const own = placement::find(seen->view.nodes, admin.facts.identity.node);
  if (own != nullptr && own->state == placement::node_state::gone)
    add_problem(out, "failing", "this node was replaced or decommissioned, and stores nothing; see burrow doctor");
  const auto gaps = find_view_gaps(admin, *seen);
  for (const auto& link : gaps.missing_links) add_problem(out, "warn", link);
  const bool is_known = gaps.reason.empty();
  std::set<zone_id> zones;
  std::size_t nodes = 0, up = 0, without = seen->view.map.shards.size() - seen->view.shards.size();
  bool has_hung_disk = false;
  for (const auto& n : seen->view.nodes) {
    if (n.state == placement::node_state::gone) continue;
    ++nodes;
    has_hung_disk = has_hung_disk || disk_of(seen->view, n.node) == membership::disk_condition::hung;
    zones.insert(n.zone);
    const auto m = std::ranges::find(seen->members, n.node, &membership::member::id);
    up += m != seen->members.end() && m->state == membership::member_state::alive ? 1 : 0;
  }
  // Just after a node has failed, the report of a new leader can be late. The failure is then the better explanation.
  // So is a hung disk, whose node may lead an idle shard without reporting it.
  const bool shows_loss = is_known || (seen->whole && gaps.missing_links.empty() && (up < nodes || has_hung_disk));
  const auto loss = placement::can_lose(seen->view);
  out["can_lose"] = shows_loss ? loss.text : "unknown: " + gaps.reason;
  out["can_lose_text"] = shows_loss ? json(loss.said) : out["can_lose"];
  out["hint"] = shows_loss ? loss.hint : "";
  out["cluster"] = {{"nodes", nodes},
                    {"up", up},
                    {"zones", zones.size()},
                    {"epoch", seen->view.map.epoch},
                    {"shards", seen->view.map.shards.size()},
                    {"without_leader", is_known ? json(without) : json()},
                    {"short_of_replicas", is_known ? json(count_under_replicated(*seen)) : json()}};
  auto& catching_up = out["cluster"]["catching_up"] = json::array();
  for (const auto& one : placement::nodes_catching_up(seen->view))
    catching_up.push_back({{"node", one.node},
                           {"shards", one.shards},
                           {"entries", one.entries},
                           {"copied_bytes", one.copied_bytes},
                           {"stored_bytes", one.stored_bytes}});
}

} // namespace

http_response serve_status(admin_context& admin, const admin_request& request) {
  const auto known = ask_status(admin.system, admin.supervisor);
  if (!known) return actors_timed_out(request);
  const auto shards = count(*known);
  const auto now = std::chrono::steady_clock::now();
  const double span = std::chrono::duration<double>(now - admin.last_asked).count();
  const auto grown = static_cast<double>(shards.commands - std::min(admin.last_commands, shards.commands));
  admin.last_asked = now;
  admin.last_commands = shards.commands;

  const auto& s = admin.facts.with.values;
  const auto space = admin.facts.store->space();
  const auto inner = admin.facts.store->stats();
  json out;
  out["node"] = s.node;
  out["zone"] = s.zone;
  out["node_id"] = fmt::format("{:016x}", admin.facts.identity.node.value);
  out["cluster_id"] = hex_id(admin.facts.identity.cluster);
  out["version"] = version_text;
  out["commit"] = version_commit;
  out["uptime_s"] = seconds_since(admin.facts.started);
  out["ready"] = known->ready;
  const bool bad = !shards.off.empty() || known->disk_stop || !known->ready;
  out["state"] = bad ? "failing" : known->disk_low || !shards.ahead.empty() ? "warn" : "ok";
  out["auth"] = s.auth;
  out["insecure_http"] = s.insecure_http;
  out["insecure_cluster"] = in_cluster(s) && s.cluster_certificate.empty() && s.insecure_cluster;
  describe_cluster(admin, out);
  out["shards"] = {
      {"count", known->shards.size()},     {"leads", shards.leads},
      {"running", shards.running},         {"damaged", shards.damaged},
      {"quarantined", shards.quarantined}, {"out_of_service", shards.off},
      {"time_ahead", shards.ahead},        {"machine_versions", machine_versions(*admin.facts.store, *known)}};
  const placement::routing routing{admin.facts.identity.shards, admin.facts.identity.shards_per_tenant};
  out["shards"]["per_account"] = routing.tenant_shards();
  out["actors"] = {{"tenants", known->tenants}, {"queues", known->queue_actors}, {"restarts", known->restarts}};
  out["traffic"] = {{"commands", shards.commands}, {"entries", shards.entries},
                    {"commands_per_s", span > 0 ? grown / span : 0}, {"over_s", span}};
  out["backlog"] = backlog(ask_usage(admin.shards, "", accounts_counted_max));
  out["disk"] = {{"free", space.free}, {"total", space.total}, {"low", known->disk_low}, {"stop", known->disk_stop},
                 {"tables", inner.table_bytes}, {"wal", inner.wal_bytes}};
  out["disk"]["hung"] = known->disk_hung;
  out["disk"]["used"] = read_disk_usage(s.data).used;
  out["last_backup"] = admin.backup->last();
  if (const auto problem = admin.backups->problem(); !problem.empty()) add_problem(out, "warn", "backup: " + problem);
  return json_response(200, out);
}

} // namespace burrow
