// An upgrade under faults. Until it is finalized, any node may restart with the previous release, so no entry and no
// record may contain what that release cannot read. Afterwards the nodes learn the new version one by one, so leaders,
// followers and the two ends of a move disagree about it for a while.
#include "cluster/queue/records/move_records.hpp"
#include "cluster/queue/records/records.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/queue/types/version_needed.hpp"
#include "cluster/replica/admission/optional_fields.hpp"
#include "cluster/sim/replicas/replica_world.hpp"

#include <algorithm>

namespace burrow::sim {
namespace {

bool is_newer_than(std::uint16_t version, const queue::action& action) {
  if (const auto* const set = std::get_if<queue::set_version>(&action)) return set->version > version;
  if (queue::version_needed(action) > version) return true;
  if (version >= version_optional_fields) return false;
  const auto* const left = std::get_if<queue::left>(&action);
  return has_optional_fields(action) || (left != nullptr && !left->refused.empty());
}

bool is_new_message(const queue::message& m) {
  return m.ttl_from != queue::ttl_source::unknown || m.ttl_restarted != no_instant || m.first_claimed != no_instant ||
         m.attributes.trailer_bytes > 0;
}

/// Whether a record has a field of version 5.
bool is_new_record(std::string_view key, std::string_view value) {
  if (queue::key::is_message(key)) {
    const auto stored = queue::decode_message(place{queue::key::last_number(key)}, value);
    return !stored || stored->reprieved || is_new_message(stored->item);
  }
  switch (key.front()) {
  case queue::key::queue_family: {
    const auto record = queue::decode_queue(value);
    return !record || record->retention != queue::retention_change{} ||
           record->incarnation != queue::queue_incarnation{};
  }
  case queue::key::settings_family: {
    queue::settings stored;
    return !queue::decode_more(value, stored) || !stored.properties.empty();
  }
  case queue::key::leaving_family: {
    const auto leaving = queue::decode_leaving({}, value);
    return !leaving || leaving->moved.keeps_ttl_start || leaving->moved.needs_queue ||
           is_new_message(leaving->moved.what);
  }
  case queue::key::task_family: {
    const auto task = queue::decode_task({}, value);
    return !task || task->needs_queue || task->lacks_queue;
  }
  default: return false;
  }
}

} // namespace

/// A node keeps a finalized version on disk. Without one, it knows nothing until it has heard from all other nodes.
void replica_world::forget_version(replica_node& n) {
  n.version_known = std::max(n.version_known, plan_.upgrade_from);
  if (n.version_known > queue::version_automatic) return;
  n.version_known = n.life > 1 && chance_.chance(300) ? queue::version_first : queue::version_automatic;
}

void replica_world::advance_upgrade() {
  const bool all_up = std::ranges::all_of(nodes_, &replica_node::up);
  finalized_ = finalized_ || calm_ || (steps_ >= plan_.finalize_at && all_up);
  const auto version = finalized_ ? queue::version_supported : plan_.upgrade_from;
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
    if (is_newer_than(plan_.upgrade_from, command.what))
      found_.add("versions", "a command that needs the new version is logged too early");
  if (out.version > plan_.upgrade_from) found_.add("versions", "a shard has switched too early");
  if (plan_.upgrade_from >= version_optional_fields) return;
  for (const auto& c : out.changes.changes)
    if (c.value && is_new_record(c.key, *c.value))
      found_.add("versions", "a record of family " + std::to_string(c.key.front()) + " has new fields too early");
}

} // namespace burrow::sim
