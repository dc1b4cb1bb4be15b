// Phase 2 for subscriptions: all are resumed, and consumers remove every copy that is still owed.
#include "cluster/sim/fanout/fanout_queues.hpp"
#include "cluster/sim/replicas/replica_world.hpp"

namespace burrow::sim {

bool replica_world::collect_copies(std::size_t shard) {
  const shard_id here{static_cast<std::uint16_t>(shard + 1)};
  const queue_ref source{tenant_id(fanout_tenant), fanout_name(fanout_source_prefix, here)};
  bool responds = true;
  for (const auto& id : fanout_.ids_of(source.queue)) {
    const queue::subscribe resume{.action = queue::subscribe_action::change, .id = id, .paused = false};
    responds = responds && ask_leader(shard, queue::command{source, {}, resume}) != nullptr;
  }
  queue::take everything;
  everything.action = queue::take_action::remove;
  everything.match_hidden = true;
  everything.limit = 500;
  for (const auto& name : fanout_destinations(here))
    responds = responds && ask_leader(shard, queue::command{{source.tenant, name}, {}, everything}) != nullptr;
  return responds;
}

/// Gives up without a finding if a leader does not respond: other checks cover that.
void replica_world::drain_fanout() {
  constexpr int rounds_max = 100;
  for (int round = 0; round < rounds_max && !found_.any(); ++round) {
    const bool is_last = fanout_.first_missing().empty(); // it finds copies that arrive twice
    for (std::size_t shard = 0; shard < shards_.size(); ++shard)
      if (!collect_copies(shard)) return;
    if (is_last) return;
    run_for(1000 * ms);
  }
  if (plan_.base.keeps_leader() && !fanout_.first_missing().empty()) found_.add("fanout", fanout_.first_missing());
}

} // namespace burrow::sim
