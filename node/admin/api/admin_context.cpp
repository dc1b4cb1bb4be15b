#include "node/admin/api/admin_context.hpp"

#include "cluster/placement/announced.hpp"
#include "node/base/node_process.hpp"

#include <caf/all.hpp>

namespace burrow {

admin_context::admin_context(caf::actor_system& actors, caf::actor node_supervisor, const shard_client& node_shards,
                             admin_facts node_facts)
    : system(actors)
    , supervisor(std::move(node_supervisor))
    , shards(node_shards)
    , facts(std::move(node_facts))
    , last_asked(facts.started) {
  const auto& s = facts.with.values;
  const identity_changes identity_table{system, facts.metadata, facts.identities, facts.identity_spreader()};
  const auto ask_others = [this](const codec::admin_query& query) { return others->ask_all(query); };
  facts.identities->watch([to = key_events](const std::string& text) { to->note(text); });
  others = std::make_unique<other_nodes>(system, facts.identity.node, facts.cluster);
  backup = std::make_unique<backup_task>(
      jobs, backup_options{s.data, facts.store, s.node, s.backup_rate, s.disk_low, facts.audit, facts.metrics});
  backups = std::make_unique<cluster_backups>(jobs, system, *others, *backup,
                                              cluster_backup_options{s, facts.identity, facts.store, shards,
                                                                     facts.metadata, supervisor, facts.audit,
                                                                     facts.metrics, facts.registry, identity_table});
  removal = std::make_unique<tenant_removal>(
      jobs, tenant_removal_options{shards, facts.identities, identity_table, facts.audit, s.node});
  layouts = std::make_unique<layout_repair>(jobs, layout_repair_options{shards, facts.identities, facts.metrics});
  const bool is_ttl_unset = !facts.with.is_set("limits.default_ttl");
  queues = std::make_unique<queue_api>(jobs, queue_api_options{.shards = shards,
                                                               .clock = read_clocks,
                                                               .audit = facts.audit,
                                                               .claimed_max = s.max_claimed,
                                                               .operators_see_bodies = s.dashboard_bodies,
                                                               .has_deny_policy = facts.has_deny_policy,
                                                               .scan_limit = s.scan_messages,
                                                               .examined_queues_max = s.scan_queues,
                                                               .is_default_ttl_unset = is_ttl_unset});
  const auto sample_counters = [this] {
    // The history's timer serves the doctor too, so that an idle node needs no second one.
    if (const auto now = read_clocks().steady; trouble.is_sample_due(now))
      trouble.add_sample(now, trouble_counters(facts));
    return counters_of(facts);
  };
  history = std::make_unique<node_history>(jobs, sample_counters, read_clocks);
  scrape =
      std::make_unique<metrics_scrape>(jobs, scrape_options{.self = facts.identity.node,
                                                            .data = s.data,
                                                            .started = facts.started,
                                                            .most = {s.metrics_queues, s.metrics_accounts},
                                                            .shards = shards,
                                                            .status = [this] { return ask_status(system, supervisor); },
                                                            .cluster = [this] { return cluster(); },
                                                            .refusals = facts.refusals,
                                                            .traffic = traffic,
                                                            .quotas = quotas(),
                                                            .clock = read_clocks});
  const auto finalize_after = s.upgrade_finalize == "auto" ? std::optional{s.upgrade_finalize_after} : std::nullopt;
  upgrade = std::make_unique<upgrade_task>(jobs, system, *others,
                                           upgrade_options{facts.self, supervisor, facts.cluster, facts.store,
                                                           facts.version, facts.audit, facts.started, finalize_after});
  sessions = std::make_unique<sign_outs>(facts.signed_out, s.data, ask_others);
  if (facts.cluster && s.auth != "none") sessions->start_catching_up(jobs);
}

admin_context::~admin_context() = default;

void admin_context::stop() {
  facts.identities->watch(nullptr);
  jobs.stop();
  backups.reset();
  removal.reset();
  layouts.reset();
  queues.reset();
  history.reset();
  sessions.reset();
  upgrade.reset();
  others.reset();
  backup.reset();
  supervisor = nullptr;
  facts.cluster.reset();
}

quota_lookup admin_context::quotas() const {
  return [this](const std::string& account) {
    const auto owner = facts.identities->read([&](const identity::table& all) { return all.named(account); });
    return quota_of(owner.get(), facts.with.values);
  };
}

std::optional<cluster_groups> admin_context::cluster() const {
  if (facts.cluster) {
    auto seen = others->groups();
    if (!seen) return seen;
    // The registry learns a restarted node's release only some seconds later.
    seen->view.nodes = placement::with_announced(std::move(seen->view.nodes), seen->members);
    for (auto& entry : seen->view.nodes)
      if (entry.node == facts.self.node) entry.version = facts.self.version;
    return seen;
  }
  const auto known = ask_status(system, supervisor);
  if (!known) return std::nullopt;
  cluster_groups out;
  out.whole = true;
  out.view.nodes = {facts.self};
  out.view.seen = {{facts.self.node, membership::member_state::alive, {}}};
  using disk = membership::disk_condition;
  const auto space = known->disk_stop ? disk::full : known->disk_low ? disk::low : disk::ok;
  out.view.seen.front().disk = known->disk_hung ? disk::hung : space;
  out.members = {{facts.self.node, 0, 0, membership::member_state::alive, {}}};
  for (const auto& s : known->shards) {
    out.view.map.shards.push_back({s.group.members.voters, {s.replica.in, s.group.configured}, {}, {facts.self.node}});
    if (!s.running || !s.replica.leads) continue;
    placement::shard_seen seen{s.shard,
                               facts.self.node,
                               s.replica.in,
                               s.group.members,
                               s.group.configured,
                               s.group.changing,
                               {},
                               facts.store->bytes_of(s.shard)};
    for (const auto& v : s.group.members.voters) {
      placement::member_seen m;
      m.who = v;
      m.heard = m.caught_up = true;
      seen.members.push_back(m);
    }
    out.view.shards.push_back(std::move(seen));
  }
  return out;
}

} // namespace burrow
