#include "actors/gateway/delivery/slot_scheduler.hpp"

#include "cluster/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace burrow::webhooks {

bool slot_scheduler::acquire(account who) {
  auto& own = shares_[who];
  if (own.reserved > 0) {
    --own.reserved;
  } else if (own.used < limits_.per_account && held_ < limits_.per_node) {
    ++held_;
  } else {
    if (!std::exchange(own.waits, true)) waiting_.push_back(who);
    return false;
  }
  ++own.used;
  return true;
}

void slot_scheduler::charge(account who, std::size_t count) {
  shares_[who].used += count;
  held_ += count;
}

slot_scheduler::woken slot_scheduler::release(account who, std::size_t count) {
  auto& own = shares_[who];
  BURROW_ASSERT(own.used >= count);
  own.used -= count;
  held_ -= count;
  return reserve_free_slots();
}

slot_scheduler::woken slot_scheduler::withdraw(account who) {
  auto& own = shares_[who];
  if (std::exchange(own.waits, false)) std::erase(waiting_, who);
  held_ -= std::exchange(own.reserved, 0);
  return reserve_free_slots();
}

slot_scheduler::woken slot_scheduler::remove(account who) {
  held_ -= std::exchange(shares_[who].used, 0);
  auto out = withdraw(who);
  shares_.erase(who);
  return out;
}

slot_scheduler::woken slot_scheduler::reserve_free_slots() {
  woken out;
  while (held_ < limits_.per_node && !waiting_.empty()) {
    const auto next = std::ranges::min_element(waiting_, {}, [this](account one) { return shares_.at(one).held(); });
    const auto who = *next;
    auto& own = shares_.at(who);
    if (own.held() >= limits_.per_account) break;
    if (own.reserved++ == 0) out.push_back(who);
    ++held_;
    waiting_.erase(next);
    waiting_.push_back(who);
  }
  return out;
}

} // namespace burrow::webhooks
