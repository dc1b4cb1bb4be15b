// An account spans several shards that apply independently. The full limit on each would allow several times too much,
// and an equal part on each would reject an account with one large queue.
#include "actors/common/tenant_account.hpp"

#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/queue/types/stored_size.hpp"

#include <algorithm>

namespace burrow {
namespace {

bool is_wanted(const queue::insert_item& item) { return item.refused == errc::ok; }

/// It may turn out to be the repeat of something that was stored, and then needs no room.
bool may_be_repeat(const queue::insert& what, const queue::insert_item& item) {
  return !what.idempotency_key.empty() || item.sequence > 0;
}
/// What it counts besides its body, at most.
std::uint64_t memory_of(const queue::insert& what, const queue::insert_item& item) {
  return may_be_repeat(what, item) ? limits::dedupe_record_bytes : 0;
}

template <class Which>
void refuse(queue::insert& what, Which which) {
  for (auto& item : what.items)
    if (is_wanted(item) && which(item)) item.refused = errc::quota_exceeded;
}

} // namespace

tenant_account::tenant_account(std::vector<shard_id> shards)
    : homes_(shards)
    , shards_(std::move(shards))
    , queues_(shards_.size())
    , bytes_(shards_.size())
    , subscriptions_(shards_.size())
    , schedules_(shards_.size())
    , subscriptions_held_(shards_.size()) {}

std::size_t tenant_account::slot_of(shard_id shard) {
  const auto slot = static_cast<std::size_t>(std::ranges::find(shards_, shard) - shards_.begin());
  if (slot < shards_.size()) return slot;
  shards_.push_back(shard);
  for (auto* pool : {&queues_, &bytes_, &subscriptions_, &schedules_}) pool->add_shard();
  return slot;
}

std::size_t tenant_account::reported_slot_of(shard_id shard) {
  const auto known = shards_.size();
  const auto slot = slot_of(shard);
  if (slot == known)
    for (auto* pool : {&queues_, &bytes_, &subscriptions_, &schedules_}) pool->holds(slot, 0);
  return slot;
}

void tenant_account::expect(shard_id shard) {
  const std::lock_guard lock(guard_);
  static_cast<void>(slot_of(shard));
}

void tenant_account::go_without(shard_id shard) {
  const std::lock_guard lock(guard_);
  const auto slot = slot_of(shard);
  for (auto* pool : {&queues_, &bytes_, &subscriptions_, &schedules_})
    if (!pool->knows(slot)) pool->holds(slot, 0);
}

bool tenant_account::complete() const {
  const std::lock_guard lock(guard_);
  return queues_.complete();
}

std::optional<account_share> tenant_account::ask(shard_id shard, queue::insert& what, bool queue_exists) {
  auto& bounds = what.fallback;
  const auto max = bounds;
  std::uint64_t size = what.idempotency_key.empty() ? 0 : limits::dedupe_record_bytes;
  bool nameless = true;
  for (const auto& item : what.items) {
    if (!is_wanted(item)) continue;
    size += queue::counted_bytes(item, what.copies) + (item.sequence > 0 ? limits::dedupe_record_bytes : 0);
    nameless = nameless && item.name.empty() && !may_be_repeat(what, item);
  }
  const std::lock_guard lock(guard_);
  const auto slot = reported_slot_of(shard);
  if (!queues_.complete()) return std::nullopt;
  account_share share;
  if (max.tenant_queues_max > 0) share.queues = queues_.ask(slot, 1, max.tenant_queues_max, queue_exists);
  if (max.tenant_bytes_max > 0 && size > 0) share.bytes = bytes_.ask(slot, size, max.tenant_bytes_max, false);

  // Where the shard holds nothing there is nothing to replace either; a bound of zero would mean none.
  const bool no_queue = max.tenant_queues_max > 0 && share.queues.bound == 0;
  const bool no_bytes = max.tenant_bytes_max > 0 && size > 0 && share.bytes.bound == 0;
  const bool tight_bytes = share.bytes.round != 0;
  // These would be refused for want of what others in flight may leave: they come again.
  if ((no_queue && share.queues.contended) || (tight_bytes && share.bytes.contended && (no_bytes || nameless))) {
    queues_.settle(slot, share.queues);
    bytes_.settle(slot, share.bytes);
    return std::nullopt;
  }
  if (no_queue) refuse(what, [](const auto&) { return true; });
  else if (share.queues.bound > 0) bounds.tenant_queues_max = share.queues.bound;
  const auto adds_bytes = [&](const auto& item) {
    return queue::counted_bytes(item, what.copies, 0) + memory_of(what, item) > 0;
  };
  if (no_bytes)
    refuse(what, adds_bytes);
  else if (share.bytes.bound > 0) bounds.tenant_bytes_max = share.bytes.bound;
  if (tight_bytes) {
    // Early and cheaply: what replaces nothing needs no entry to be refused.
    const auto held = bytes_.held();
    const auto left = max.tenant_bytes_max > held ? max.tenant_bytes_max - held : 0;
    refuse(what, [&](const auto& item) {
      return item.name.empty() && !may_be_repeat(what, item) && item.body_size > left;
    });
  }
  return share;
}

result<account_share> tenant_account::ask(shard_id shard, queue::subscribe& what) {
  constexpr std::uint64_t new_queues_max = 2; // the delivery queue, and perhaps the source
  auto& queues_max = what.fallback.tenant_queues_max;
  const std::lock_guard lock(guard_);
  const auto slot = reported_slot_of(shard);
  if (!queues_.complete()) return errc::quota_contended;
  account_share share;
  if (queues_max > 0) share.queues = queues_.ask(slot, new_queues_max, queues_max, false);
  if (what.subscriptions_max > 0) share.subscriptions = subscriptions_.ask(slot, 1, what.subscriptions_max, false);
  // In a command, 0 would mean no limit.
  if ((queues_max > 0 && share.queues.bound == 0) || (what.subscriptions_max > 0 && share.subscriptions.bound == 0)) {
    queues_.settle(slot, share.queues);
    subscriptions_.settle(slot, share.subscriptions);
    return share.contended() ? errc::quota_contended : errc::quota_exceeded;
  }
  queues_max = share.queues.bound;
  what.subscriptions_max = share.subscriptions.bound;
  return share;
}

result<account_share> tenant_account::ask(shard_id shard, queue::change_schedule& command) {
  const std::lock_guard lock(guard_);
  const auto slot = reported_slot_of(shard);
  if (!queues_.complete()) return errc::quota_contended;
  account_share share;
  bool has_room = true;
  const auto reserve = [&](quota_pool& pool, quota_share& part, std::uint64_t amount, std::uint64_t& limit) {
    if (limit == 0) return;
    part = pool.ask(slot, amount, limit, false);
    limit = part.bound;
    has_room = has_room && part.bound > 0; // in a command, 0 would mean no limit
  };
  reserve(queues_, share.queues, 1, command.fallback.tenant_queues_max);
  reserve(bytes_, share.bytes, queue::counted_bytes(command.message), command.fallback.tenant_bytes_max);
  reserve(schedules_, share.schedules, 1, command.schedules_max);
  if (has_room) return share;
  queues_.settle(slot, share.queues);
  bytes_.settle(slot, share.bytes);
  schedules_.settle(slot, share.schedules);
  return share.contended() ? errc::quota_contended : errc::quota_exceeded;
}

void tenant_account::limit_results(shard_id shard, queue::settle& command) {
  std::uint64_t& limit = command.fallback.tenant_bytes_max;
  if (limit == 0 || !command.has_results()) return;
  const std::lock_guard lock(guard_);
  const auto slot = reported_slot_of(shard);
  limit -= std::min(limit - 1, bytes_.held() - bytes_.held_by(slot)); // 0 would mean no limit
}

std::uint64_t tenant_account::subscriptions(shard_id shard) const {
  const auto slot = static_cast<std::size_t>(std::ranges::find(homes_, shard) - homes_.begin());
  return slot < homes_.size() ? subscriptions_held_[slot].load(std::memory_order_relaxed) : 0;
}

void tenant_account::settle(shard_id shard, const std::vector<account_share>& done,
                            const std::optional<queue::tenant_usage>& now) {
  const std::lock_guard lock(guard_);
  const auto slot = reported_slot_of(shard);
  if (now) {
    queues_.holds(slot, now->queues);
    bytes_.holds(slot, now->bytes);
    subscriptions_.holds(slot, now->subscriptions);
    schedules_.holds(slot, now->schedules);
    if (slot < homes_.size()) subscriptions_held_[slot].store(now->subscriptions, std::memory_order_relaxed);
  }
  for (const auto& share : done) {
    queues_.settle(slot, share.queues);
    bytes_.settle(slot, share.bytes);
    subscriptions_.settle(slot, share.subscriptions);
    schedules_.settle(slot, share.schedules);
  }
}

bool is_hopeless(const queue::insert& what) {
  return std::ranges::none_of(what.items, [&](const auto& item) {
    return is_wanted(item) || (item.refused == errc::quota_exceeded && may_be_repeat(what, item));
  });
}

queue::insert_reply refused_reply(const queue::insert& what) {
  queue::insert_reply out;
  for (const auto& item : what.items) out.items.emplace_back().problem = item.refused;
  if (what.atomic) out.problem = errc::batch_rejected;
  return out;
}

} // namespace burrow
