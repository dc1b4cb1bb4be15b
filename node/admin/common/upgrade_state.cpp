#include "node/admin/common/upgrade_state.hpp"

#include "actors/text/json_document.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/queue/types/version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

namespace burrow {
namespace {

/// The oldest release that can open a data directory of this version.
const char* oldest_release_for(std::uint16_t version) {
  for (const auto& released : queue::released_versions)
    if (released.version >= version) return released.release;
  return queue::released_versions.back().release;
}

/// What is off until the upgrade to this release is finalized. Each release begins an empty list.
constexpr auto waiting_features = std::to_array<std::string_view>(
    {"messages without a default ttl", "dead letters without a rule", "waiting for a claim by default",
     "the order of new *.fifo queues", "priorities without a setting", "cancelling the copies for webhooks",
     "the ttl of a topic's copies", "errors for claims that ran out", "idempotency keys across traces",
     "jobs with parts"});
static_assert(queue::version_supported == 13);

template <class T>
nlohmann::ordered_json json_or_null(const std::optional<T>& value) {
  return value ? nlohmann::ordered_json(*value) : nlohmann::ordered_json();
}

nlohmann::ordered_json upgrade_node_json(const upgrade_node& node) {
  nlohmann::ordered_json out{{"name", node.name},           {"program", node.program}, {"alive", node.alive},
                             {"supported", node.supported}, {"version", nullptr},      {"uptime_s", nullptr},
                             {"finalize", nullptr}};
  if (!node.report) return out;
  out["version"] = node.report->version;
  out["uptime_s"] = node.report->uptime_s;
  out["finalize"] = node.report->finalize_after_s ? "auto" : "manual";
  return out;
}

} // namespace

std::string encode_upgrade_report(const upgrade_report& report) {
  const nlohmann::ordered_json out{{"version", report.version},
                                   {"uptime_s", report.uptime_s},
                                   {"finalize_after_s", json_or_null(report.finalize_after_s)},
                                   {"shards_behind", report.shards_behind}};
  return out.dump();
}

std::optional<upgrade_report> decode_upgrade_report(std::string_view text) {
  const auto in = parse_json(text);
  const auto has_number = [&](const char* name) { return in.contains(name) && in.at(name).is_number_unsigned(); };
  if (!has_number("version") || !has_number("uptime_s") || !in.contains("shards_behind")) return std::nullopt;
  upgrade_report out;
  out.version = in.at("version").get<std::uint16_t>();
  out.uptime_s = in.at("uptime_s").get<std::uint64_t>();
  if (has_number("finalize_after_s")) out.finalize_after_s = in.at("finalize_after_s").get<std::uint64_t>();
  for (const auto& shard : in.at("shards_behind")) {
    if (!shard.is_number_unsigned() || shard.get<std::uint64_t>() > limits::shards_max) return std::nullopt;
    out.shards_behind.push_back(shard.get<std::uint16_t>());
  }
  return out;
}

bool upgrade_state::is_complete() const {
  return is_finalized() && std::ranges::all_of(nodes, [this](const upgrade_node& node) {
           return node.report && node.report->version >= version && node.report->shards_behind.empty();
         });
}

std::string upgrade_state::obstacle() const {
  if (is_finalized()) return {};
  for (const auto& node : nodes) {
    if (!node.alive) return fmt::format("{} is down. Start it, or decommission it.", node.name);
    if (node.supported < supported) return fmt::format("{} runs {}. Upgrade it first.", node.name, node.program);
    if (!node.report) return fmt::format("{} does not respond. Retry when it is ready.", node.name);
  }
  return has_leader ? "" : "The cluster's metadata (shard 0) has no leader. Retry later.";
}

std::optional<std::uint64_t> upgrade_state::automatic_in_s() const {
  if (is_finalized() || !obstacle().empty()) return std::nullopt;
  std::uint64_t wait = 0;
  auto shortest_uptime = ~std::uint64_t{0};
  for (const auto& node : nodes) {
    if (!node.report || !node.report->finalize_after_s || node.program != nodes.front().program) return std::nullopt;
    wait = std::max(wait, *node.report->finalize_after_s);
    shortest_uptime = std::min(shortest_uptime, node.report->uptime_s);
  }
  return wait - std::min(wait, shortest_uptime);
}

std::vector<std::uint16_t> upgrade_state::shards_behind() const {
  std::set<std::uint16_t> all;
  for (const auto& node : nodes)
    if (node.report) all.insert(node.report->shards_behind.begin(), node.report->shards_behind.end());
  return {all.begin(), all.end()};
}

nlohmann::ordered_json upgrade_json(const upgrade_state& state) {
  const auto obstacle = state.obstacle();
  const bool finalized = state.is_finalized();
  nlohmann::ordered_json out{
      {"version", state.version},
      {"supported", state.supported},
      {"finalized", finalized},
      {"complete", state.is_complete()},
      {"can_go_back_to",
       finalized ? nlohmann::ordered_json() : nlohmann::ordered_json(oldest_release_for(state.version))},
      {"obstacle", obstacle.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(obstacle)},
      {"automatic_in_s", json_or_null(state.automatic_in_s())},
      {"waiting", nlohmann::ordered_json::array()},
      {"shards_behind", state.shards_behind().size()},
      {"nodes", nlohmann::ordered_json::array()}};
  if (!finalized) out["waiting"] = waiting_features;
  for (const auto& node : state.nodes) out["nodes"].push_back(upgrade_node_json(node));
  return out;
}

} // namespace burrow
