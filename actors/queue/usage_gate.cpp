#include "actors/queue/usage_gate.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace burrow {
namespace {

constexpr std::array usage_quantities{&account_usage::queues, &account_usage::bytes, &account_usage::subscriptions,
                                      &account_usage::schedules};
constexpr std::uint64_t fresh_usage_divisor = 2, stale_usage_divisor = 20;
constexpr duration usage_fresh_for{100};
/// A queue that is assumed to exist may have been emptied, so an insert may create it after all.
constexpr duration queue_count_valid_for{1'000};
/// An account that is in use is refreshed at least this often, however little it grows on this node.
constexpr duration usage_refresh_every{5'000};

} // namespace

std::uint64_t usage_gate::left(const request& one, quantity which) const {
  return one.limit.*which - std::min(one.limit.*which, total_.*which);
}

std::uint64_t usage_gate::slack(const request& one, quantity which) const {
  return left(one, which) / (stale_usage_divisor * shards_);
}

bool usage_gate::has_room(const request& one, quantity which, duration age) const {
  const auto amount = one.amount.*which;
  if (one.limit.*which == 0 || amount == 0) return true;
  const auto allowance = age < usage_fresh_for ? left(one, which) / (fresh_usage_divisor * shards_) : slack(one, which);
  if (unobserved(which) + amount <= allowance) return true;
  // Larger than the allowance: it passes alone. Larger than what is left: it replaces something, or will be refused.
  return one.confirmed && (unobserved(which) == 0 || amount > left(one, which));
}

bool usage_gate::may_pass(const request& one, duration now) const {
  if (now - one.arrived >= wait_max) return true;
  if (finished_ == 0 || (one.needs_refresh && !one.confirmed)) return false;
  const auto age = now - finished_at_;
  if (one.limit.queues > 0 && age >= queue_count_valid_for && uncharged_ >= slack(one, &account_usage::queues))
    return false;
  return std::ranges::all_of(usage_quantities, [&](quantity which) { return has_room(one, which, age); });
}

/// Refreshes at half of each bound, so that steady traffic does not wait.
bool usage_gate::should_prefetch(const request& one, duration now) const {
  const auto age = now - finished_at_;
  if (age >= usage_refresh_every) return true;
  const bool many_uncharged = one.limit.queues > 0 && 2 * uncharged_ > slack(one, &account_usage::queues);
  if (age >= queue_count_valid_for / 2 && (many_uncharged || !complete_)) return true;
  return age >= usage_fresh_for / 2 && std::ranges::any_of(usage_quantities, [&](quantity which) {
           return 2 * unobserved(which) > slack(one, which);
         });
}

bool usage_gate::admit(request& one, duration now) {
  const std::lock_guard lock(guard_);
  if (!one.refreshes_before) one.refreshes_before = begun_;
  one.confirmed = finished_ > *one.refreshes_before;
  if (may_pass(one, now)) {
    auto& charged = one.charged.emplace();
    for (const auto which : usage_quantities) {
      // Requests that do not fit must not keep smaller ones waiting.
      if (one.amount.*which <= left(one, which)) charged.*which = one.amount.*which;
      admitted_.*which += charged.*which;
    }
    if (one.amount.queues == 0) ++uncharged_;
    if (!should_prefetch(one, now)) return false;
  }
  return !std::exchange(refreshing_, true);
}

void usage_gate::release(const account_usage& charged) {
  const std::lock_guard lock(guard_);
  for (const auto which : usage_quantities) released_.*which += charged.*which;
}

std::uint64_t usage_gate::begin_refresh() {
  const std::lock_guard lock(guard_);
  refreshing_ = true;
  observing_ = released_; // requests still in flight may be applied after their shard has responded
  return ++begun_;
}

void usage_gate::record(shard_id shard, const account_usage& usage) {
  const std::lock_guard lock(guard_);
  by_shard_[shard] = usage;
}

void usage_gate::set_shards(std::size_t shards) {
  const std::lock_guard lock(guard_);
  shards_ = shards;
}

void usage_gate::end_refresh(duration now, bool complete) {
  const std::lock_guard lock(guard_);
  total_ = {};
  for (const auto& [shard, usage] : by_shard_)
    for (const auto which : usage_quantities) total_.*which += usage.*which;
  observed_ = observing_;
  uncharged_ = 0;
  finished_ = begun_;
  finished_at_ = now;
  complete_ = complete;
  refreshing_ = false;
}

void usage_gate::cancel_refresh() {
  const std::lock_guard lock(guard_);
  refreshing_ = false;
}

} // namespace burrow
