// /admin/v1/doctor: facts of this node and, in a cluster, what the others say of themselves and what the map shows.
#include "actors/gateway/access/keystone/authenticator.hpp"
#include "actors/text/json_document.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_handlers.hpp"
#include "node/admin/api/admin_request.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/admin/common/clock_report.hpp"
#include "node/admin/doctor/capacity_doctor.hpp"
#include "node/admin/doctor/cluster_doctor.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/doctor/oidc_doctor.hpp"
#include "node/admin/identity/identity_api.hpp"
#include "node/admin/identity/key_secrets.hpp"
#include "node/admin/doctor/identity_doctor.hpp"
#include "node/admin/doctor/keystone_doctor.hpp"
#include "node/admin/doctor/partition_doctor.hpp"
#include "node/admin/doctor/upgrade_doctor.hpp"
#include "node/admin/doctor/zone_doctor.hpp"
#include "node/admin/health/quota_findings.hpp"
#include "node/admin/queues/queue_findings.hpp"
#include "node/base/node_process.hpp"

#include <caf/all.hpp>
#include <fmt/format.h>
#include <prometheus/registry.h>

#include <algorithm>

namespace burrow {
namespace {

/// The value of a metric without labels, the sum of one with; nothing if it is not shown.
std::optional<double> metric_value(const std::vector<prometheus::MetricFamily>& all, std::string_view name) {
  for (const auto& family : all) {
    if (family.name != name) continue;
    double out = 0;
    for (const auto& m : family.metric) out += m.gauge.value + m.counter.value;
    return out;
  }
  return std::nullopt;
}

constexpr const char* store_stalls_counter = "store stalls";

constexpr const char* unknown_zones_counter = "burrow_schedule_runs_total unknown_time_zone";

/// Whether the counter grows when the node reaches a limit or an actor fails. Any client can cause the other reasons of
/// burrow_http_refused_total, such as a malformed request, and the operator cannot fix them.
bool is_trouble(const std::string& family, const std::string& label) {
  if (family == "burrow_http_refused_total") return label == "connections" || label == "buffers";
  if (family == "burrow_schedule_runs_total") return label == "unknown_time_zone";
  return family == "burrow_refused_total" || family == "burrow_restarts_total";
}

void add_certificate_facts(const admin_context& admin, const std::vector<prometheus::MetricFamily>& metrics,
                           doctor_facts& facts) {
  if (const auto at = metric_value(metrics, "burrow_http_certificate_expiry_seconds"); at > 0.0)
    facts.https_until_unix = static_cast<std::int64_t>(*at);
  facts.https_reload_failing = metric_value(metrics, "burrow_http_certificate_reload_failing") > 0.0;
  if (!admin.facts.cluster || facts.with.cluster_certificate.empty()) return;
  if (const auto at = metric_value(metrics, "burrow_certificate_expiry_seconds"))
    facts.certificate_until_unix = static_cast<std::int64_t>(*at);
  facts.certificate_reloads_failed = metric_value(metrics, "burrow_certificate_reload_failing") > 0.0;
}

using account_map = std::map<std::string, account_holdings>;

account_map read_accounts(const admin_context& admin) {
  constexpr std::uint32_t page_max = 1000;
  constexpr std::size_t accounts_max = 10'000;
  constexpr bool include_empty = true; // an idle queue with settings counts towards the quota, and can be locked out
  account_map accounts;
  std::string after;
  do {
    auto page = ask_usage(admin.shards, after, page_max, include_empty);
    accounts.merge(page.accounts);
    after = page.next;
  } while (!after.empty() && accounts.size() < accounts_max);
  return accounts;
}

/// Findings about accounts that have no tenant.
std::vector<finding> tenants_missing(const admin_context& admin, const account_map& accounts) {
  std::set<std::string> names;
  if (!admin.facts.identities->is_unused())
    for (const auto& [name, held] : accounts) names.insert(name);
  return admin.facts.identities->read([&](const auto& all) { return without_tenant(all, names); });
}

std::vector<finding> identity_findings(const admin_context& admin, const account_map& accounts) {
  auto findings = keys_ending(*admin.facts.identities, read_clocks().wall);
  std::ranges::move(secrets_readable(*admin.facts.identities), std::back_inserter(findings));
  std::ranges::move(tenants_missing(admin, accounts), std::back_inserter(findings));
  std::ranges::move(admin.facts.identities->read(diagnose_identity_space), std::back_inserter(findings));
  if (admin.facts.oidc) std::ranges::move(diagnose_conditions(*admin.facts.oidc), std::back_inserter(findings));
  return findings;
}

/// The survey waits at most five seconds, and keeps its last figures for a shard that does not respond.
void add_queue_findings(const admin_context& admin, const account_map& accounts, std::vector<finding>& findings) {
  const auto seen = admin.queues->latest_survey();
  std::ranges::move(diagnose_survey(admin.shards, seen.get()), std::back_inserter(findings));
  std::ranges::move(diagnose_quotas(accounts, admin.quotas(), seen.get()), std::back_inserter(findings));
}

} // namespace

recent_counters::values trouble_counters(const admin_facts& of) {
  recent_counters::values out{{store_stalls_counter, static_cast<double>(of.store->stats().stalls)}};
  for (const auto& family : of.registry->Collect())
    for (const auto& metric : family.metric)
      if (!metric.label.empty() && is_trouble(family.name, metric.label.front().value))
        out[family.name + ' ' + metric.label.front().value] = metric.counter.value;
  return out;
}

std::optional<std::vector<finding>> own_findings(const admin_context& admin) {
  const auto known = ask_status(admin.system, admin.supervisor);
  if (!known) return std::nullopt;
  auto facts = machine_facts(admin.facts.with.values, known->disk_hung);
  facts.running = true;
  facts.format = admin.facts.version->in_force();
  for (const auto& shard : known->shards) {
    if (shard.replica.damaged) facts.damaged[shard.shard.value] = shard.why;
    if (shard.replica.quarantined) facts.quarantined[shard.shard.value] = shard.why;
    facts.time_ahead_s = std::max(facts.time_ahead_s, std::chrono::duration<double>(shard.replica.time_ahead).count());
  }
  facts.clock_step_s = largest_seconds(*known, &replica_status::clock_step);
  facts.date_lag_s = largest_seconds(*known, &replica_status::date_lag);
  facts.unchecked = admin.facts.loss->pending();
  auto recent = admin.trouble.increases(read_clocks().steady, trouble_counters(admin.facts));
  if (const auto stalls = recent.extract(store_stalls_counter))
    facts.stalls = static_cast<std::uint64_t>(stalls.mapped());
  const bool lacks_time_zone = recent.erase(unknown_zones_counter) > 0;
  facts.refusals.assign(recent.begin(), recent.end());
  const auto metrics = admin.facts.registry->Collect();
  add_certificate_facts(admin, metrics, facts);
  const auto last = admin.backup->last();
  if (last.is_object()) facts.backup_unix = last.value("unix", std::int64_t{0});
  facts.member = admin.facts.cluster.has_value();
  auto out = diagnose(facts);
  if (lacks_time_zone)
    out.push_back({severity::bad, "schedules", "time zones",
                   "a schedule could not run in the last 5 minutes, because this node lacks its time zone",
                   "install or upgrade the package tzdata; burrow schedule list shows it as unknown-time-zone"});
  if (auto problem = admin.backups->problem(); !problem.empty())
    out.push_back({severity::warn, "backup", admin.facts.with.values.backup_to, std::move(problem),
                   "fix the cause, then run burrow backup create"});
  const auto uptime = std::chrono::steady_clock::now() - admin.facts.started;
  out.push_back(diagnose_upgrade(admin.facts.version->in_force(), uptime / std::chrono::seconds(1)));
  std::ranges::move(secrets_locked(*admin.facts.identities), std::back_inserter(out));
  if (const auto& cluster = admin.facts.cluster) std::ranges::move(cluster->findings(), std::back_inserter(out));
  std::ranges::move(diagnose_unrepaired(admin.layouts->unrepaired()), std::back_inserter(out));
  const auto sent = bytes_to_other_zones(metrics, admin.facts.with.values.zone);
  std::ranges::move(diagnose_zones(ask_queue_zones(admin.system, admin.facts.cluster), sent), std::back_inserter(out));
  const auto now = read_clocks().wall;
  const auto& auth = admin.facts.with.values.auth;
  std::vector<keyless_accounts::account> keyless;
  if (admin.facts.keyless && auth == "none") keyless = admin.facts.keyless->all(now);
  for (auto& one : diagnose_auth(auth, keyless, now)) out.push_back(std::move(one));
  if (const auto& tokens = admin.facts.keystone)
    out.push_back(diagnose_keystone(admin.facts.with.values, tokens->health()));
  if (admin.facts.oidc) std::ranges::move(diagnose_oidc(*admin.facts.oidc), std::back_inserter(out));
  for (auto& one : out) one.node = admin.facts.with.values.node;
  return out;
}

http_response serve_doctor(admin_context& admin, const admin_request& request) {
  const auto wanted = query_value(request.query, "node");
  const bool is_own = wanted == admin.facts.with.values.node;
  const auto nobody = [&] {
    return admin_error(request, problem_type::node_not_found, fmt::format("No node is named {}.", wanted));
  };
  if (!admin.facts.cluster && !wanted.empty() && !is_own) return nobody();
  auto own = own_findings(admin);
  if (!own) return actors_timed_out(request);
  const auto accounts = read_accounts(admin);
  const auto ending = identity_findings(admin, accounts);
  if (!admin.facts.cluster) {
    own->insert(own->end(), ending.begin(), ending.end());
    add_queue_findings(admin, accounts, *own);
  }
  if (!admin.facts.cluster || is_own) return json_response(200, to_json(*own));
  const auto seen = admin.cluster();
  if (!seen) return actors_timed_out(request);
  cluster_facts facts{seen->whole, seen->view, admin.facts.identity.node, {}, {}};
  std::vector<node_id> others;
  for (const auto node : other_nodes::answering(*seen))
    if (node != facts.asked) others.push_back(node);
  if (!wanted.empty()) {
    const auto* const entry = named(seen->view.nodes, wanted);
    if (entry == nullptr) return nobody();
    if (entry->node == facts.asked) return json_response(200, to_json(*own));
    others = {entry->node};
  }
  constexpr duration patience{4000}; // each node times a few syncs
  const auto answers = admin.others->ask(others, codec::simple_query::doctor, patience);
  facts.reports.push_back({facts.asked, true, 0, 0, std::move(*own)});
  for (const auto node : others) {
    auto& report = facts.reports.emplace_back();
    report.node = node;
    const auto found = answers.find(node);
    if (found == answers.end()) continue;
    report.ahead_s = found->second.ahead_ms / 1000;
    report.within_s = found->second.within_ms / 1000;
    auto said = findings_of(parse_json(found->second.text));
    report.answered = said.has_value();
    if (said) report.findings = std::move(*said);
  }
  if (const auto& cluster = admin.facts.cluster)
    for (const auto node : cluster->linked()) facts.linked.insert(node);
  if (wanted.empty()) {
    auto all = diagnose_cluster(facts);
    std::ranges::move(diagnose_cluster_size(facts.view), std::back_inserter(all));
    std::ranges::move(compare_issuers(facts.reports), std::back_inserter(all));
    std::ranges::move(compare_secret_files(facts.reports), std::back_inserter(all));
    all.insert(all.end(), ending.begin(), ending.end());
    add_queue_findings(admin, accounts, all);
    return json_response(200, to_json(all));
  }
  if (!facts.reports.back().answered)
    return admin_error(request, problem_type::overloaded, fmt::format("{} did not respond.", wanted));
  return json_response(200, to_json(facts.reports.back().findings));
}

} // namespace burrow
