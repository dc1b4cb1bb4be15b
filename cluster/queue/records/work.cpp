#include "cluster/queue/records/work.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/queue/records/discards.hpp"
#include "cluster/queue/records/endings.hpp"
#include "cluster/queue/records/frozen/rehash.hpp"
#include "cluster/queue/records/group_records.hpp"
#include "cluster/queue/records/shared_bodies.hpp"
#include "cluster/queue/types/stored_size.hpp"
#include "cluster/queue/types/version.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

/// Apply cannot tell from a page what the replica has cached (draft::use_canonical_pages).
constexpr std::uint16_t version_canonical_pages = 5;
constexpr std::size_t rehash_pairs_max = 256; ///< per entry

/// Every change of a subscription gives its delivery queue new settings.
void report_subscription_change(const queue_state& q, std::vector<effect>& effects) {
  if (!q.before.fanout.is_delivery && !q.record.fanout.is_delivery) return;
  queue_ref source = source_of(q.ref);
  const auto* const last = effects.empty() ? nullptr : std::get_if<subscriptions_changed>(&effects.back());
  if (last == nullptr || last->source != source) effects.emplace_back(subscriptions_changed{std::move(source)});
}

/// Otherwise an account could fill a shard with them, by creating and deleting partitioned queues.
std::uint64_t bytes_of_tombstone(const queue_record& r) {
  return r.partition.layout.is_tombstone() ? tombstone_bytes : 0;
}

/// Adds what this entry has changed in one queue.
void add_change(tenant_record& sum, const queue_state& q) {
  sum.queues += std::uint64_t{q.record.is_counted()} - std::uint64_t{q.before.is_counted()};
  sum.messages += q.record.messages() - q.before.messages();
  sum.bytes += q.record.bytes - q.before.bytes;
  sum.bytes += q.record.surcharge.total() - q.before.surcharge.total();
  sum.bytes += bytes_of_tombstone(q.record) - bytes_of_tombstone(q.before);
  sum.bytes += (q.record.group_timers.count() - q.before.group_timers.count()) * group_timer_bytes;
  sum.subscriptions += std::uint64_t{q.record.fanout.is_delivery} - std::uint64_t{q.before.fanout.is_delivery};
  sum.schedules += q.record.schedules.count - q.before.schedules.count;
  sum.bytes += q.record.schedules.bytes - q.before.schedules.bytes;
  sum.bytes += q.record.endings.bytes - q.before.endings.bytes;
  sum.bytes += q.record.tallies.bytes - q.before.tallies.bytes;
  sum.discarding_queues +=
      std::uint64_t{!q.record.discards.counts.empty()} - std::uint64_t{!q.before.discards.counts.empty()};
  if (q.memory) sum.bytes += q.memory->record.bytes() - q.memory->before.bytes();
}

/// A delivery queue is on the shard's list of waiting moves while it has a backlog to forward.
void register_backlog(work& txn, const queue_state& queue) {
  const auto listed_as = [](const queue_record& record) {
    return record.has_backlog_to_forward() ? record.number : queue_number{};
  };
  const queue_number before = listed_as(queue.before), after = listed_as(queue.record);
  if (before != after && before.value != 0) remove_line(txn, queue, before);
  if (after.value == 0) return;
  if (before != after) add_line(txn, queue, after);
  // Otherwise it waits for room to move, and `left` continues it.
  if (before != after || queue.did.inserted > 0 || queue.before.settings_revision != queue.record.settings_revision)
    txn.edit_shard().line_moves = true;
}

/// A queue gives up its number with its last message, unless timers of groups are stored under it.
queue_record without_messages(const queue_record& record, place next) {
  queue_record empty = record.emptied();
  if (record.group_timers.count() == 0) return empty;
  empty.number = record.number;
  empty.registered = record.registered;
  empty.group_timers = record.group_timers;
  empty.first = empty.head = empty.ttl_from = next; // so that no scan passes the deleted messages
  return empty;
}

} // namespace

void add_line(work& txn, const queue_state& queue, queue_number under) {
  txn.state().put(key::line_of(under), queue.key.substr(1), std::nullopt);
  ++txn.edit_shard().lines;
}

void remove_line(work& txn, const queue_state& queue, queue_number under) {
  txn.state().erase(key::line_of(under), std::string_view(queue.key).substr(1));
  --txn.edit_shard().lines;
}

std::uint64_t work::number() {
  BURROW_ASSERT(drawn_ < (std::uint64_t{1} << number_bits));
  const std::uint64_t drawn = next_place().value;
  ++drawn_;
  return drawn;
}

std::uint64_t work::group() {
  if (group_left_ == 0) {
    group_ = number();
    group_left_ = group_places_max;
  }
  --group_left_;
  return group_;
}

queue_state& work::open(const queue_ref& ref) {
  std::string key = key::queue(ref);
  const auto at = queues_.lower_bound(key);
  if (at != queues_.end() && at->first == key) return at->second;
  queue_state& q = queues_.try_emplace(at, key)->second;
  q.ref = ref;
  q.key = std::move(key);
  if (auto bytes = draft_.get(q.key)) {
    const bool is_decoded = decode_queue(*bytes, q.record);
    BURROW_ASSERT(is_decoded && q.record.is_kept());
    q.before = q.record;
    q.stored = std::move(*bytes);
  }
  return q;
}

memory_record& work::memory(queue_state& q) {
  if (q.memory) return q.memory->record;
  auto& m = q.memory.emplace();
  if (auto bytes = draft_.get(key::memory(q.ref))) {
    const auto read = decode_memory(*bytes);
    BURROW_ASSERT(read && read->is_kept());
    m.before = m.record = *read;
    m.stored = std::move(*bytes);
  }
  return m.record;
}

const shard_record& work::shard_state() {
  if (shard_loaded_) return shard_;
  shard_loaded_ = true;
  if (auto bytes = draft_.get(key::shard())) {
    const auto read = decode_shard(*bytes);
    BURROW_ASSERT(read);
    shard_before_ = shard_ = *read;
    shard_stored_ = std::move(*bytes);
  }
  if (shard_.version >= version_canonical_pages) draft_.use_canonical_pages();
  return shard_;
}

void raise_version(work& w, std::uint16_t to) {
  shard_record& shard = w.edit_shard();
  // Earlier versions could miscount, so regroup() has to look at the list itself.
  if (shard.version < version_repairs_regroups && to >= version_repairs_regroups) shard.regrouping = 1;
  if (to >= version_canonical_pages) w.state().use_canonical_pages();
  shard.version = to;
}

pair_record& work::pair(shard_id to) {
  const auto [at, fresh] = pairs_.try_emplace(to);
  auto& p = at->second;
  if (!fresh) return p.record;
  p.stored = draft_.get(key::pair(to));
  if (p.stored) {
    const auto read = decode_pair(*p.stored);
    BURROW_ASSERT(read);
    p.before = p.record = *read;
  }
  return p.record;
}

const std::optional<std::string>& work::stored_tenant(const tenant_id& tenant) {
  const auto at = tenants_.lower_bound(tenant);
  if (at != tenants_.end() && at->first == tenant) return at->second;
  return tenants_.emplace_hint(at, tenant, draft_.get(key::tenant(tenant)))->second;
}

tenant_record work::usage(const tenant_id& tenant) {
  tenant_record sum;
  if (const auto& bytes = stored_tenant(tenant)) {
    const auto read = decode_tenant(*bytes);
    BURROW_ASSERT(read);
    sum = *read;
  }
  const std::string from = key::queue({tenant, {}});
  for (auto at = queues_.lower_bound(from); at != queues_.end() && at->second.ref.tenant == tenant; ++at)
    add_change(sum, at->second);
  return sum;
}

void work::register_due(queue_state& q) {
  queue_record& r = q.record;
  // A change of retention is always due. Registering it at the current time lets other queues take their turns.
  instant deadline = r.retention.is_running() ? now() : earlier(r.ttl_due, r.group_due);
  if (r.fanout.target) deadline = earlier(deadline, r.fanout.target->retry_at);
  deadline = earlier(deadline, r.fanout.upkeep.due);
  instant want = q.exists() ? deadline : no_instant;
  if (r.group_timers.count() > 0) want = earlier(want, r.group_timers.due(now()));
  if (want == r.registered) return;
  // A registration that is too early does no harm: once it is due the truth is looked up. Moving it with every
  // acknowledgement would write two keys each time.
  if (r.registered > now() && want != no_instant && r.registered <= want) return;
  const std::string_view name = std::string_view(q.key).substr(1);
  if (r.registered != no_instant) draft_.erase(key::due(r.registered, r.number), name);
  if (want != no_instant) {
    draft_.put(key::due(want, r.number), std::string(name), std::nullopt);
    note_due(want);
  }
  r.registered = want;
  q.changed = true;
}

void work::note_regroup(queue_state& q, bool begins) {
  const std::string key = key::regroup(q.record.number);
  const std::string_view name = std::string_view(q.key).substr(1);
  if (begins)
    draft_.put(key, std::string(name), std::nullopt);
  else
    draft_.erase(key, name);
  if (version() < version_repairs_regroups)
    shard_.regrouping += begins ? 1 : ~std::uint64_t{0};
  else if (begins)
    shard_.regrouping = 1; // regroup() clears it
}

void work::note_due(instant deadline) {
  static_cast<void>(shard_state());
  shard_.due = earlier(shard_.due, deadline);
}

void work::mark(queue_state& q) {
  if (version() >= version_undoes_moves || q.record.fanout.is_used())
    rest_saved_ = {queues_, pairs_, leaving_to_, shard_};
  groups_.store();
  draft_.mark();
  saved_ = q;
  bodies_saved_ = bodies_erased_.size();
}
void work::roll_back(queue_state& q) {
  groups_.roll_back();
  draft_.roll_back();
  q = *saved_;
  bodies_erased_.resize(bodies_saved_);
  if (!rest_saved_) return;
  for (auto at = queues_.begin(); at != queues_.end();) {
    const auto was = rest_saved_->queues.find(at->first);
    if (was == rest_saved_->queues.end())
      at = queues_.erase(at);
    else
      (at++)->second = std::move(was->second);
  }
  pairs_ = std::move(rest_saved_->pairs);
  leaving_to_ = std::move(rest_saved_->leaving_to);
  shard_ = rest_saved_->shard;
  rest_saved_.reset();
}

void work::store(queue_state& q) {
  queue_record& r = q.record;
  if (r.fanout.target || q.before.fanout.target) register_backlog(*this, q);
  if (r.number.value != 0) register_due(q);
  store_discards(*this, q);
  if (!r.is_kept()) {
    if (r.groups.was != 0 && version() >= version_repairs_regroups) note_regroup(q, false);
    if (!q.stored.empty()) draft_.erase(q.key, q.stored);
    return;
  }
  if (!q.exists()) {
    if (r.groups.was != 0) note_regroup(q, false);
    r = without_messages(r, next_place());
  }
  instant& takeable_since = r.group_timers.takeable_since;
  takeable_since = r.rules.limits_groups() && r.takeable() > 0 ? earlier(takeable_since, now()) : no_instant;
  // Only fresh messages are left: nothing lies below the head.
  if (r.delayed == 0 && r.claimed == 0 && r.ready == 0 && r.groups.behind == 0) r.first = r.head;
  if (q.changed) r.revision = number();
  draft_.put(q.key, encode(r), q.stored.empty() ? std::nullopt : std::optional<std::string_view>(q.stored));
}

void work::store_memory(queue_state& q) {
  const auto& [stored, before, record] = *q.memory;
  if (record == before) return;
  const std::string key = key::memory(q.ref);
  if (!record.is_kept()) {
    if (!stored.empty()) draft_.erase(key, stored);
    return;
  }
  draft_.put(key, encode(record), stored.empty() ? std::nullopt : std::optional<std::string_view>(stored));
}

void work::store_tenants(outcome& out) {
  for (auto at = queues_.begin(); at != queues_.end();) {
    const tenant_id& tenant = at->second.ref.tenant;
    tenant_record change; // modulo 2^64, as unsigned numbers are
    bool wide = false, became_wide = false;
    for (; at != queues_.end() && at->second.ref.tenant == tenant; ++at) {
      add_change(change, at->second);
      if (!at->second.record.partition.has_layout()) continue;
      wide = true;
      became_wide = became_wide || !at->second.before.partition.has_layout();
    }
    if (change == tenant_record{} && !became_wide) continue;
    const auto& stored = stored_tenant(tenant);
    if (!ok()) return;
    tenant_record sum = stored ? decode_tenant(*stored).value_or(tenant_record{}) : tenant_record{};
    sum.queues += change.queues;
    sum.messages += change.messages;
    sum.bytes += change.bytes;
    sum.subscriptions += change.subscriptions;
    sum.discarding_queues += change.discarding_queues;
    sum.schedules += change.schedules;
    out.usage.push_back({tenant, sum.queues, sum.bytes, sum.subscriptions, wide, sum.schedules});
    if (sum != tenant_record{}) draft_.put(key::tenant(tenant), encode(sum), stored);
    else if (stored) draft_.erase(key::tenant(tenant), *stored);
  }
}

void work::store_shard() {
  if (refresh_) {
    shard_.due = shard_.gateways_due;
    for (const char family : {key::due_family, key::memory_due_family, key::forget_family}) {
      if (family == key::forget_family && shard_.ended == 0) continue;
      const auto first = draft_.scan({.from = std::string(1, family), .to = key::family_end(family),
                                      .order = direction::ascending, .items_max = 1});
      if (!ok()) return;
      if (!first.items.empty()) shard_.due = earlier(shard_.due, key::deadline_of(first.items.front().first));
    }
  }
  if (!shard_loaded_ || shard_ == shard_before_) return;
  if (shard_ == shard_record{}) draft_.erase(key::shard(), shard_stored_);
  else draft_.put(key::shard(), encode(shard_),
                  shard_stored_.empty() ? std::nullopt : std::optional<std::string_view>(shard_stored_));
}

void work::store_pairs() {
  for (const auto& [to, p] : pairs_)
    if (p.record != p.before) draft_.put(key::pair(to), encode(p.record), p.stored);
}

void work::finish(outcome& out) {
  groups_.store();
  for (auto& [key, q] : queues_) {
    store_endings(*this, q);
    if (q.changed || q.passed) store(q);
    if (q.memory) store_memory(q);
  }
  store_tenants(out);
  store_shard();
  store_pairs();
  gateways_.store(index());
  release_shared_bodies(draft_, bodies_erased_);
  if (ok() && version() >= version_repairs_regroups && shard_.regrouping > 0)
    out.state_hash = continue_rehash(draft_, std::min(budget_, rehash_pairs_max));
  if (!ok()) return;
  out.version = shard_state().version;
  out.leaving_to.assign(leaving_to_.begin(), leaving_to_.end());
  for (auto& [key, q] : queues_) {
    if (q.shown > 0) out.effects.emplace_back(became_visible{q.ref, q.shown, q.record.takeable()});
    if (q.altered) out.effects.emplace_back(became_visible{q.ref, 0});
    if (q.may_overflow) out.effects.emplace_back(overflow_possible{q.ref});
    if (q.did != activity{}) out.activity.push_back({q.ref, q.did});
    if (!q.discarded.empty() || q.discards_erased) out.discards.push_back({q.ref, q.discarded, q.discards_erased});
    if (q.before.settings_revision != q.record.settings_revision) report_subscription_change(q, out.effects);
    report_endings(q, out.effects);
    for (const auto& [name, is_complete] : q.changed_tallies) out.tallies.push_back({{q.ref, name}, is_complete});
  }
  out.changes.changes = draft_.take();
  out.changes.bodies_erased = std::move(bodies_erased_);
}

} // namespace burrow::queue
