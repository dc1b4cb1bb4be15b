#include "cluster/queue/commands/partitions/layout_changes.hpp"

#include "cluster/queue/commands/commands.hpp"
#include "cluster/queue/commands/moves/hold.hpp"
#include "cluster/queue/commands/reindex.hpp"
#include "cluster/queue/commands/retries/deduplication.hpp"
#include "cluster/queue/commands/retries/forgotten_producers.hpp"
#include "cluster/queue/commands/subscriptions/lifecycle.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/retention.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

bool allows_partitions(const queue_state& q, const settings& x) {
  return x.rules.priority_max() == 0 && !x.rules.lifo.value_or(false) && !q.record.fanout.is_used() &&
         !x.rules.is_topic() && q.record.schedules.grouped == 0 &&
         deduplication_scope_of(q.ref.queue, x) != deduplication_scope::queue;
}

/// Returns false if there are too few candidates, or the layout has more partitions already.
bool grow_to(layout& x, std::size_t partitions, const std::vector<shard_id>& candidates) {
  for (const shard_id shard : candidates)
    if (x.shards.size() < partitions && shard.value != 0 && !x.index_of(shard)) x.shards.push_back(shard);
  return x.shards.size() == partitions;
}

/// The dispatcher's word for the other partitions holds only if they have refused inserts since it looked.
bool may_raise_keyed(work& w, queue_state& q, const configure& what, const layout& next) {
  if ((what.to.named & bit_of(setting::partitions)) == 0 || next.keyed == next.shards.size()) return false;
  const bool others_stay_blank = what.others_blank && q.record.rules.pause_insert.value_or(false);
  return (next.keyed == 1 || others_stay_blank) && is_blank(w, q);
}

void set_layout(work& w, queue_state& q, layout next, std::size_t index) {
  if (!q.record.partition.has_layout() && !is_wide(w, q.ref.tenant) && w.ok())
    w.state().put(key::wide(q.ref.tenant), {}, std::nullopt);
  const instant former_keys_expire = next.spreads != 0 ? q.record.partition.former_keys_expire : no_instant;
  q.record.partition = {std::move(next), static_cast<std::uint8_t>(index), former_keys_expire};
  q.changed = true;
}

errc end_partition(work& w, queue_state& q, const layout& ending, std::size_t index) {
  const layout& own = q.record.partition.layout;
  // A home without partitions holds a later queue of this name.
  const bool is_due =
      index == 0 ? own.is_partitioned() && own.revision <= ending.revision : own.revision < ending.revision;
  if (!is_due) return errc::ok;
  if (!pass_hold(w)) return errc::busy;
  // The home was emptied when the end began. What has arrived since belongs to the next queue.
  if (!own.ending) delete_queue(w, q);
  if (w.ok()) set_layout(w, q, {.shards = {ending.shards.front()}, .revision = ending.revision}, index);
  return errc::ok;
}

} // namespace

layout_plan plan_layout(work& w, queue_state& q, const configure& what, const settings& next) {
  const queue_partition& own = q.record.partition;
  if (own.index != 0) return {errc::invalid_settings};
  if (!own.layout.is_partitioned() && !next.rules.partitions) return {};
  if (w.version() < version_partitions) return {errc::busy};
  layout planned = own.layout.is_partitioned() ? own.layout : layout{.shards = {w.shard()}};
  if (what.action == configure_action::forget && what.deletes_queue) {
    planned.ending = true;
  } else {
    if (std::ranges::any_of(q.record.fanout.subscribers, is_closed)) return {errc::busy};
    if (!allows_partitions(q, next) || !grow_to(planned, next.rules.partitions.value_or(1), what.new_shards))
      return {errc::invalid_settings};
    if (may_raise_keyed(w, q, what, planned)) {
      // Routers still have to find the idempotency keys of a deleted queue.
      if (w.memory(q).keys > 0) planned.spreads |= std::uint64_t{1} << (planned.keyed - 1U);
      planned.keyed = static_cast<std::uint8_t>(planned.shards.size());
    }
    if (w.version() >= version_0_4 && (planned.keyed < planned.shards.size() || planned.spreads != 0))
      planned.spreads |= std::uint64_t{1} << (planned.shards.size() - 1);
  }
  if (!pass_hold(w)) return {errc::busy};
  return {errc::ok, std::move(planned)};
}

void note_former_keys(work& txn, queue_state& queue, const layout& next) {
  queue_partition& own = queue.record.partition;
  if (next.spreads == own.layout.spreads) return;
  // The first two partitions report the end of each other's claims without a note (routing/reads/claim_notes.hpp).
  const bool starts_notes = txn.version() >= version_0_9 && own.layout.partitions() <= 2 && next.partitions() > 2 &&
                            next.index_of(txn.shard()) < std::size_t{2};
  if (!starts_notes && txn.memory(queue).keys == 0) return;
  const std::chrono::seconds window(queue.record.rules.dedupe_window_s.value_or(limits::dedupe_window_default_s));
  own.former_keys_expire = std::max(own.former_keys_expire, txn.now() + window);
}

void commit_layout(work& w, queue_state& q, const configure& what, layout next) {
  queue_record& r = q.record;
  // A home that got its layout back from a partition may have a revision beyond its own numbers.
  next.revision = std::max(next.ending ? w.number() : r.settings_revision, r.partition.layout.revision + 1);
  if (!next.ending) {
    r.settings_revision = next.revision;
    next.created = r.incarnation.created;
  }
  if (!next.ending && what.applies_retention) next.retention_revision = next.revision;
  const bool may_extend = r.rules.default_ttl_s && w.version() >= version_job_progress;
  if (!next.ending && (what.applies_retention || may_extend))
    next.retention_fallback = bounded_ttl(std::nullopt, what.fallback.ttl);
  set_layout(w, q, std::move(next), 0);
}

errc apply_copy(work& w, queue_state& q, const settings& value, const layout& copied) {
  queue_record& r = q.record;
  const auto index = copied.index_of(w.shard());
  if (!index || !copied.is_partitioned() || !is_valid(copied)) return errc::invalid_settings;
  if (w.version() < version_partitions) return errc::busy;
  if (copied.ending) return end_partition(w, q, copied, *index);
  if (copied.revision <= r.partition.layout.revision) return errc::ok;
  if (!is_valid(value) || !allows_partitions(q, value) || value.rules.partitions.value_or(1) != copied.shards.size())
    return errc::invalid_settings;
  if (const errc problem = check_groups(w, r, value.rules); problem != errc::ok) return problem;
  if (!pass_hold(w)) return errc::busy;
  const queue_rules before = r.rules;
  note_former_keys(w, q, copied);
  store_settings(w, q, value);
  if (!w.ok()) return errc::not_here;
  r.settings_revision = copied.revision;
  r.incarnation.created = copied.created;
  if (copied.retention_revision > r.partition.layout.revision)
    begin_retention(w, q, before, copied.retention_fallback);
  else
    extend_retention(w, q, before, copied.retention_fallback);
  if (w.ok()) set_layout(w, q, copied, *index);
  return errc::ok;
}

errc erase_layout(work& w, queue_state& q) {
  if (!pass_hold(w)) return errc::busy;
  delete_subscriptions(w, q);
  if (w.ok()) delete_queue(w, q);
  q.record.partition = {};
  return errc::ok;
}

bool is_blank(work& w, queue_state& q) {
  // A message that is moving comes back if its target refuses it.
  if (q.exists() || q.record.moves.moving > 0 || q.record.tallies.count > 0) return false;
  const memory_record& memory = w.memory(q);
  return !memory.has_current_keys() && forgotten_producers(w, q).remembered_count() == 0 && !has_ids_in_force(memory);
}

bool is_wide(work& w, const tenant_id& tenant) { return w.state().get(key::wide(tenant)).has_value(); }

} // namespace burrow::queue
