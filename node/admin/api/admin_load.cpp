// /admin/v1/load: what the nodes are doing, as counters that whoever watches takes the differences of.
#include "actors/text/json_document.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/api/view_gaps.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/common/zone_views.hpp"
#include "node/base/node_process.hpp"
#include "node/base/resource_usage.hpp"

#include "cluster/placement/safety.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>
#include <prometheus/registry.h>

#include <algorithm>
#include <cmath>
#include <ctime>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

std::uint64_t whole(double value) { return value > 0 ? static_cast<std::uint64_t>(value) : 0; }

/// What happened to messages, by the label of the counter.
void add_messages(json& out, const std::vector<prometheus::MetricFamily>& all) {
  for (const char* event : {"inserted", "taken", "deleted", "expired", "dead", "retried", "rejected"}) out[event] = 0;
  out["crossed_zones"] = 0;
  for (const auto& family : all)
    for (const auto& m : family.metric) {
      if (family.name == "burrow_messages_total" && !m.label.empty())
        out[m.label.front().value] = whole(m.counter.value);
      if (family.name == "burrow_forwarded_across_zones_total") out["crossed_zones"] = whole(m.counter.value);
    }
}

/// The figures that prometheus keeps for us.
void add_metrics(json& out, const std::vector<prometheus::MetricFamily>& all) {
  double requests = 0, failed = 0, connections = 0, waiters = 0, queues = 0, syncs = 0, sync_s = 0;
  json latency = json::array();
  for (const auto& family : all) {
    for (const auto& m : family.metric) {
      if (family.name == "burrow_http_requests_total") {
        requests += m.counter.value;
        for (const auto& l : m.label)
          if (l.name == "status" && l.value.starts_with('5')) failed += m.counter.value;
      }
      if (family.name == "burrow_http_connections") connections += m.gauge.value;
      if (family.name == "burrow_waiters") waiters += m.gauge.value;
      if (family.name == "burrow_queue_actors") queues += m.gauge.value;
      if (family.name == "burrow_log_sync_seconds") {
        syncs += static_cast<double>(m.histogram.sample_count);
        sync_s += m.histogram.sample_sum;
      }
      if (family.name != "burrow_http_request_seconds") continue;
      for (const auto& b : m.histogram.bucket)
        latency.push_back({std::isfinite(b.upper_bound) ? json(b.upper_bound) : json(), b.cumulative_count});
    }
  }
  out["requests"] = whole(requests);
  out["requests_failed"] = whole(failed);
  out["connections"] = whole(connections);
  out["waiters"] = whole(waiters);
  out["queues"] = whole(queues);
  out["syncs"] = whole(syncs);
  out["sync_s"] = sync_s;
  out["latency"] = std::move(latency);
}

} // namespace

json counters_of(const admin_facts& of) {
  json out{{"uptime_s", std::chrono::duration<double>(std::chrono::steady_clock::now() - of.started).count()}};
  const auto metrics = of.registry->Collect();
  add_metrics(out, metrics);
  add_messages(out, metrics);
  out["zone_bytes"] = bytes_to_other_zones(metrics, of.with.values.zone);
  const auto process = read_process_usage();
  out["cpu_s"] = process.cpu_seconds;
  out["resident"] = process.resident_bytes;
  const auto space = of.store->space();
  out["disk_free"] = space.free;
  out["disk_total"] = space.total;
  out["disk_used"] = read_disk_usage(of.with.values.data).used;
  return out;
}

json own_load(const admin_context& admin) {
  auto out = counters_of(admin.facts);
  json shards = json::array();
  std::size_t replicas = 0;
  if (const auto known = ask_status(admin.system, admin.supervisor)) {
    replicas = known->shards.size();
    for (const auto& s : known->shards)
      if (s.running && s.replica.leads) shards.push_back({s.shard.value, s.replica.commands_applied});
  }
  out["replicas"] = replicas;
  out["leads"] = shards.size();
  out["shards"] = std::move(shards);
  return out;
}

http_response serve_load(admin_context& admin, const admin_request& request) {
  const auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  std::vector<node_id> others = other_nodes::answering(*seen);
  std::erase(others, admin.facts.identity.node);
  const auto answers = admin.others->ask(others, codec::simple_query::load);
  json nodes = json::array();
  for (const auto& n : seen->view.nodes) {
    if (n.state == placement::node_state::gone) continue;
    json shown;
    if (n.node == admin.facts.identity.node)
      shown = own_load(admin);
    else if (const auto found = answers.find(n.node); found != answers.end())
      shown = parse_json(found->second.text);
    nodes.push_back({{"node", n.name}, {"zone", n.zone}, {"state", state_text(*seen, n)},
                     {"load", shown.is_object() ? std::move(shown) : json()}});
    nodes.back()["disk"] = to_string(disk_of(seen->view, n.node));
  }
  std::sort(nodes.begin(), nodes.end(), [](const json& a, const json& b) {
    return a["node"].get_ref<const std::string&>() < b["node"].get_ref<const std::string&>();
  });
  const auto loss = placement::can_lose(seen->view);
  const bool lone = !admin.facts.cluster;
  const auto gaps = find_view_gaps(admin, *seen);
  const bool is_known = gaps.reason.empty();
  return json_response(200, {{"at", at_text(read_clocks().wall)},
                             {"complete", seen->whole},
                             {"can_lose", !is_known ? "unknown"
                                          : lone    ? "nothing"
                                                    : loss.text},
                             {"can_lose_text", is_known ? loss.said : "unknown"},
                             {"hint", lone || !is_known ? gaps.reason : loss.hint},
                             {"nodes", std::move(nodes)}});
}

} // namespace burrow
