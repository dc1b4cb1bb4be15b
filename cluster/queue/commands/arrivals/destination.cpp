#include "cluster/queue/commands/arrivals/destination.hpp"

#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/types/layout.hpp"

namespace burrow::queue {
namespace {

/// A router delivers the settings within milliseconds. If it has died, the next request on the queue does, and the
/// moves of other queues must not wait for that.
constexpr duration settings_wait_max{5000};

/// Keeping copies together lets one partition apply the exact limit. Spread ones exceed it until a router has trimmed.
bool must_stay_together(const queue_rules& rules, arrival_kind kind) {
  return applies(arrival_rule::drop_oldest, kind) && rules.overflow == overflow_rule::drop_oldest &&
         (rules.max_messages.value_or(0) > 0 || rules.max_bytes.value_or(0) > 0);
}

std::size_t partition_index(const queue_record& target, const message& item, arrival_kind kind, bool was_routed) {
  const queue_partition& own = target.partition;
  if (const auto keyed = keyed_partition(own.layout, item.attributes.group, item.name)) return *keyed;
  const bool spreads =
      own.index == 0 && !was_routed && applies(arrival_rule::spread, kind) && !must_stay_together(target.rules, kind);
  return spreads ? partition_of(item.id.text26(), own.layout.shards.size()) : own.index;
}

} // namespace

// A partition redirects only if its revision is at least the sender's, and shards with equal revisions agree. So a
// message cannot circle between partitions. A tombstone always redirects, but only after awaits_settings().
move_route choose_partition(work& txn, const queue_state& target, const message& item, arrival_kind kind,
                            std::uint64_t sender_revision) {
  const queue_partition& own = target.record.partition;
  const layout& current = own.layout;
  const bool is_current = current.is_partitioned() && !current.ending && sender_revision <= current.revision;
  if ((!is_current && !own.is_retired()) || txn.version() < version_arrivals) return {txn.shard()};
  const shard_id shard =
      current.shards.at(own.is_retired() ? 0 : partition_index(target.record, item, kind, sender_revision != 0));
  return shard == txn.shard() ? move_route{shard} : move_route{shard, current.revision, txn.date()};
}

move_route route_move(work& txn, const queue_ref& target, shard_id shard, const message& item, arrival_kind kind) {
  if (shard != txn.shard() || txn.version() < version_arrivals) return {shard};
  return choose_partition(txn, txn.open(target), item, kind);
}

bool awaits_settings(const work& txn, const queue_state& target, const move_route& route) {
  if (route.revision <= target.record.partition.layout.revision) return false;
  // The two shards have separate clocks.
  const bool is_recent = txn.date() < route.chosen + settings_wait_max && route.chosen < txn.date() + settings_wait_max;
  return is_recent && !target.record.has_settings() && !target.exists();
}

bool refuse_copy(work& txn, const queue_state& target, arrival_kind kind) {
  if (kind == arrival_kind::copy && target.record.rules.is_topic()) return true;
  if (!applies(arrival_rule::stays_deleted, kind) || target.record.has_settings() || txn.version() < version_arrivals ||
      !is_deletion_remembered(txn.state(), target.ref))
    return false;
  remember_deletion(txn.state(), target.ref);
  return true;
}

bool is_former_delivery_queue(work& txn, const queue_state& queue) {
  const std::string& name = queue.ref.queue;
  return !queue.record.has_settings() && looks_like_delivery_queue(name) && txn.version() >= version_arrivals &&
         (is_reserved_for_delivery(name) || is_deletion_remembered(txn.state(), queue.ref));
}

} // namespace burrow::queue
