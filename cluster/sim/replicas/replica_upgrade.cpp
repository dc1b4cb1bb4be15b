// An upgrade under faults. Until it is finalized, any node may restart with the previous release, so no entry
// may contain what that release cannot read. Afterwards the nodes learn the new version one by one, so leaders,
// followers and the two ends of a move disagree about it for a while.
#include "cluster/queue/types/version.hpp"
#include "cluster/queue/types/version_needed.hpp"
#include "cluster/sim/replicas/replica_world.hpp"

#include <algorithm>

namespace burrow::sim {
namespace {

bool is_newer_than(std::uint16_t version, const queue::action& action) {
  if (const auto* const set = std::get_if<queue::set_version>(&action)) return set->version > version;
  return queue::version_needed(action) > version;
}

} // namespace

void replica_world::advance_upgrade() {
  const bool all_up = std::ranges::all_of(nodes_, &replica_node::up);
  finalized_ = finalized_ || calm_ || (steps_ >= plan_.finalize_at && all_up);
  const auto version = finalized_ ? queue::version_supported : queue::version_oldest_served;
  for (auto& n : nodes_) {
    if (!n.up || n.version_known == version || !(calm_ || chance_.chance(150))) continue;
    n.version_known = version;
    for (auto& s : n.slots)
      if (s.core) s.core->know_version(version);
  }
  const auto is_upgraded = [](const replica_node& n) { return n.version_known == queue::version_supported; };
  if (!std::ranges::all_of(nodes_, is_upgraded)) schedule(chance_.between(20, 200) * ms, kind::upgrade);
}

void replica_world::check_version(const queue::entry_command& entry, const queue::outcome& out) {
  if (finalized_) {
    const auto is_behind = [&](const replica_node& n) { return n.version_known < out.version; };
    if (std::ranges::any_of(nodes_, is_behind)) ++met_.entries_with_mixed_versions;
    return;
  }
  ++met_.entries_before_finalize;
  for (const auto& command : entry.commands)
    if (is_newer_than(queue::version_oldest_served, command.what))
      found_.add("versions", "a command that needs the new version is logged too early");
  if (out.version > queue::version_oldest_served) found_.add("versions", "a shard has switched too early");
}

} // namespace burrow::sim
