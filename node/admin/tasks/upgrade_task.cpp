#include "node/admin/tasks/upgrade_task.hpp"

#include "actors/replica/replica_actor.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/replica/log/stored_applied.hpp"

#include <caf/all.hpp>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <thread>
#include <utility>

namespace burrow {
namespace {

constexpr std::chrono::milliseconds upgrade_step{50};
constexpr int raise_steps_max = 200, steps_per_request = 10;
constexpr std::uint64_t upgrade_check_every_s = 60;

upgrade_node upgrade_node_of(const placement::node_entry& entry, const std::vector<membership::member>& members) {
  upgrade_node out{entry.name, entry.version, false, queue::version_first, std::nullopt};
  const auto at = std::ranges::find(members, entry.node, &membership::member::id);
  if (at == members.end()) return out;
  out.program = at->facts.version;
  out.supported = at->facts.machine;
  // A member with life 0 is known only from the map, and has not been heard.
  out.alive = at->state == membership::member_state::alive && at->life != 0;
  return out;
}

} // namespace

upgrade_task::upgrade_task(job_runner& jobs, caf::actor_system& system, const other_nodes& others,
                           upgrade_options options)
    : system_(system)
    , others_(others)
    , o_(std::move(options)) {
  if (o_.version->in_force() >= queue::version_supported) return;
  spdlog::info("the upgrade is not finalized, so this node can still go back; see burrow upgrade status");
  if (o_.finalize_after_s) jobs.start_permanent([this](job& self) { finalize_when_due(self); });
}

std::uint64_t upgrade_task::uptime_s() const {
  const auto uptime = std::chrono::duration_cast<std::chrono::seconds>(std::chrono::steady_clock::now() - o_.started);
  return static_cast<std::uint64_t>(uptime.count());
}

std::optional<upgrade_report> upgrade_task::own_report() const {
  const auto known = ask_status(system_, o_.supervisor);
  if (!known) return std::nullopt;
  upgrade_report out{o_.version->in_force(), uptime_s(), o_.finalize_after_s, {}};
  for (const auto& replica : known->shards) {
    const auto version = stored_applied(*o_.data, replica.shard).machine_version;
    // A shard at the first version has not been used, and switches with its first write.
    if (replica.running && version > queue::version_first && version < queue::version_supported)
      out.shards_behind.push_back(replica.shard.value);
  }
  return out;
}

std::optional<upgrade_state> upgrade_task::state() const {
  auto own = own_report();
  if (!own) return std::nullopt;
  upgrade_state out{own->version, queue::version_supported, true, {}};
  out.nodes.push_back({o_.self.name, o_.self.version, true, queue::version_supported, std::move(own)});
  if (!o_.cluster) return out;
  const auto seen = others_.groups();
  if (!seen) return std::nullopt;
  out.has_leader = seen->whole;
  out.version = std::max(out.version, seen->view.map.version);
  auto asked = other_nodes::answering(*seen);
  std::erase(asked, o_.self.node);
  const auto replies = others_.ask(asked, codec::simple_query::upgrade);
  for (const auto& entry : seen->view.nodes) {
    if (entry.node == o_.self.node || entry.state == placement::node_state::gone) continue;
    auto& node = out.nodes.emplace_back(upgrade_node_of(entry, seen->members));
    if (const auto reply = replies.find(entry.node); reply != replies.end())
      node.report = decode_upgrade_report(reply->second.text);
    if (node.report) out.version = std::max(out.version, node.report->version);
  }
  std::ranges::sort(out.nodes, {}, &upgrade_node::name);
  return out;
}

result<void> upgrade_task::finalize(const upgrade_state& before, const std::string& who,
                                    const std::string& request_id) {
  const std::lock_guard lock(mutex_);
  if (auto obstacle = before.obstacle(); !obstacle.empty()) return error{errc::invalid_parameter, std::move(obstacle)};
  const auto from = std::to_string(before.version), to = std::to_string(before.supported);
  audit_event event{"upgrade-finalize", who, "begins", request_id, {{"from", from}, {"to", to}}};
  if (auto noted = o_.audit->write(event); !noted) return noted;
  const bool raised = raise_version();
  if (request_id.empty()) { // the admin API logs the outcome of a request
    event.outcome = raised ? "done" : "failed";
    o_.audit->later(std::move(event));
  }
  if (!raised)
    return error{errc::unknown_outcome, "The cluster did not confirm the new version in time. Check burrow upgrade "
                                        "status, and repeat the command."};
  if (!before.is_finalized()) spdlog::info("the upgrade to cluster version {} is finalized", to);
  return {};
}

/// In a cluster the request travels to the leader of shard 0 and can be lost, so it is repeated.
bool upgrade_task::raise_version() {
  for (int step = 0; step < raise_steps_max && o_.version->in_force() < queue::version_supported; ++step) {
    if (step % steps_per_request == 0) {
      if (o_.cluster)
        caf::anon_send(o_.cluster->placement, finalize_upgrade{queue::version_supported});
      else
        caf::anon_send(o_.supervisor, know_version{queue::version_supported});
    }
    std::this_thread::sleep_for(upgrade_step);
  }
  return o_.version->in_force() >= queue::version_supported;
}

/// Every node runs this, so it does not matter which ones restart. Finalizing twice does no harm.
void upgrade_task::finalize_when_due(job& self) {
  const auto after = o_.finalize_after_s.value_or(0);
  const auto check_every = std::min(after, upgrade_check_every_s);
  auto wait = after - std::min(after, uptime_s());
  while (self.sleep_for(std::chrono::seconds(wait)) && o_.version->in_force() < queue::version_supported) {
    const auto now = state();
    const auto left = now ? now->automatic_in_s() : std::nullopt;
    wait = std::max(left.value_or(0), check_every);
    if (!now || left != std::uint64_t{0}) continue;
    if (const auto done = finalize(*now, "upgrade.finalize = auto", {}); !done)
      spdlog::warn("cannot finalize the upgrade automatically: {}", done.error().context);
  }
}

} // namespace burrow
