#include "node/admin/common/upgrade_state.hpp"

#include "actors/text/json_document.hpp"
#include "cluster/base/limits.hpp"
#include "cluster/queue/types/version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace burrow {
namespace {

/// The oldest release that can open a data directory of this version.
const char* oldest_release_for(std::uint16_t version) {
  for (const auto& released : queue::released_versions)
    if (released.version >= version) return released.release;
  return queue::released_versions.back().release;
}

// Extend the features with each release that raises queue::version_supported.
static_assert(queue::version_supported == 13);

struct versioned_feature {
  std::uint16_t version;
  const char* description;
};
constexpr versioned_feature versioned_features[] = {
    {5, "backups of a cluster"},
    {5, "subscriptions and partitioned queues"},
    {5, "claims and queue metadata in the Zaqar API"},
    {5, "SQS message attributes, policies and tags above the limits of 0.1.0"},
    {5, "SQS retention, dead letters and DeleteQueue as on Amazon SQS"},
    {5, "fixes to message groups, delayed messages, and retries after a leader change"},
    {6, "burrow work, the workers of the clients, and the role worker"},
    {6, "retry delays, queue rates, schedules, due times, and delays above 14 days"},
    {6, "topics, subscription filters, and the SNS API"},
    {6, "encrypted backups, imports without copies, and burrow tenant revoke-urls"},
    {6, "fixes to long delays, producer sequences, quotas, and the limits of partitioned queues"},
    {6, "counts of discarded messages that survive a restart"},
    {6, "limits, recent attempts, early retries and encrypted headers of webhooks"},
    {7, "?, L and # in cron, pauses that survive a deployment, account aliases, and repeated key rotations"},
    {7, "delivery of waiting copies after an unsubscribe, and idempotency keys on added partitions"},
    {7, "burrow queue retry, burrow schedule run, and fixes to groups, retries and the ttl of jobs"},
    {7, "keys for OpenID Connect tokens"},
    {7, "due times and schedules that follow a step of the clock"},
    {7, "cluster status and key changes across a cut link between two nodes"},
    {8, "more than 64 subscriptions of a topic, and credentials in the URL of an SNS subscription"},
    {8, "deleting chosen messages of a queue with require_receipt"},
    {8, "SQS receipt handles, ids and move tasks as on Amazon SQS"},
    {8, "fixes to the ttl of dead letters, imported messages, and queues or topics that are created again"},
    {9, "the queue settings release_holds_group, group_rate and group_rate_period"},
    {9, "the states, progress and results of jobs, and the queue setting keep_finished"},
    {9, "pauses in exports, and a fix to the ttl of imported messages"},
    {9, "the queue setting expected_wait, and verdicts on jobs that keep failing or are only handed back"},
    {10, "listing and erasing finished jobs, and a fix to the names of redriven jobs"},
    {10, "burrow queue retry --group, and the queue setting group_rate_burst"},
    {11, "fixes to overlapping retries, and to the long polls of a node that stops"},
    {11, "the stacks of failed jobs, and the reasons of released ones"},
    {12, "fixes to resent deletes, and to claims with an idempotency key after a queue gets more partitions"},
    {12, "the names of workers, running times, the errors of Celery's retries, and burrow queue retry --run-now"},
};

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
  for (const auto& feature : versioned_features)
    if (feature.version > state.version) out["waiting"].push_back(feature.description);
  for (const auto& node : state.nodes) out["nodes"].push_back(upgrade_node_json(node));
  return out;
}

} // namespace burrow
