#include "actors/webhooks/budget.hpp"

#include "cluster/base/assert.hpp"
#include "cluster/base/limits.hpp"

#include <algorithm>

namespace burrow::webhooks {
namespace {

bool fits_limit(std::size_t held, std::size_t amount, std::size_t limit) { return held == 0 || held + amount <= limit; }

} // namespace

budget_limits budget_limits_for(std::uint64_t memory_bytes) {
  const auto small = std::min<std::size_t>(memory_bytes / 16, 256 * limits::mib);
  budget_limits out;
  out[resource::slots] = {.per_account = 384, .per_node = 1024, .per_account_when_busy = 64};
  out[resource::small_bodies] = {.per_account = small / 2, .per_node = small};
  out[resource::large_bodies] = {.per_account = small / 2, .per_node = small * 2};
  return out;
}

budget::budget(const budget_limits& limits) {
  for (const auto kind : all_resources) pools_[kind].limit = limits[kind];
}

bool budget::acquire(account who, resource kind, std::size_t amount) {
  BURROW_ASSERT(amount > 0);
  auto& from = pools_[kind];
  auto& own = from.shares[who];
  if (own.reserved < amount) {
    from.held -= std::exchange(own.reserved, 0);
    const auto next = from.next_waiting();
    const bool is_next = next == from.waiting.end() || *next == who || own.used < from.shares.at(*next).held();
    if (!is_next || !fits_limit(own.used, amount, from.account_limit()) ||
        !fits_limit(from.held, amount, from.limit.per_node)) {
      if (std::exchange(own.wanted, amount) == 0) from.waiting.push_back(who);
      reserve_for_waiting(from);
      return false;
    }
    own.reserved = amount;
    from.held += amount;
  }
  own.reserved -= amount;
  own.used += amount;
  return true;
}

void budget::release(account who, resource kind, std::size_t amount) {
  auto& from = pools_[kind];
  auto& own = from.shares[who];
  BURROW_ASSERT(own.used >= amount);
  own.used -= amount;
  from.held -= amount;
  reserve_for_waiting(from);
}

void budget::withdraw(account who, resource kind) {
  auto& from = pools_[kind];
  auto& own = from.shares[who];
  if (std::exchange(own.wanted, 0) > 0) std::erase(from.waiting, who);
  from.held -= std::exchange(own.reserved, 0);
  reserve_for_waiting(from);
}

void budget::remove(account who) {
  for (const auto kind : all_resources) {
    auto& from = pools_[kind];
    from.held -= std::exchange(from.shares[who].used, 0);
    withdraw(who, kind);
    from.shares.erase(who);
  }
}

std::size_t budget::pool::account_limit() const {
  return limit.per_account_when_busy > 0 && held >= limit.per_node / 2 ? limit.per_account_when_busy
                                                                       : limit.per_account;
}

std::deque<budget::account>::iterator budget::pool::next_waiting() {
  const auto rank = [this](account who) {
    const auto& own = shares.at(who);
    return std::pair{!fits_limit(own.held(), own.wanted, account_limit()), own.held()};
  };
  const auto next = std::ranges::min_element(waiting, {}, rank);
  return next == waiting.end() || rank(*next).first ? waiting.end() : next;
}

/// It stops at the first amount that does not fit, or smaller ones could overtake that one forever.
void budget::reserve_for_waiting(pool& from) {
  for (auto next = from.next_waiting(); next != from.waiting.end(); next = from.next_waiting()) {
    const auto who = *next;
    auto& own = from.shares.at(who);
    if (!fits_limit(from.held, own.wanted, from.limit.per_node)) return;
    if (own.reserved == 0) woken_.push_back(who);
    own.reserved += own.wanted;
    from.held += own.wanted;
    from.waiting.erase(next);
    from.waiting.push_back(who);
  }
}

} // namespace burrow::webhooks
