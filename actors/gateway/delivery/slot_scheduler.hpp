// Shares the node's webhook requests among accounts. While slots are scarce, a freed one is reserved for the waiting
// account that holds the fewest, and for equal ones in turn. Receivers that hang therefore cannot take the slots of
// an account whose receivers respond. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <unordered_map>
#include <vector>

namespace burrow::webhooks {

struct slot_limits {
  std::size_t per_account = 64, per_node = 1024;
};

class slot_scheduler {
 public:
  using account = std::uint64_t;
  /// Accounts for which a slot has been reserved. Each must call acquire() or withdraw().
  using woken = std::vector<account>;

  explicit slot_scheduler(slot_limits limits = {})
      : limits_(limits) {}

  /// If it fails, the account waits until it withdraws.
  [[nodiscard]] bool acquire(account who);
  /// Adds slots for a large request that has acquired its first one. This may exceed the limits.
  void charge(account who, std::size_t count);
  [[nodiscard]] woken release(account who, std::size_t count = 1);
  /// The account needs no further slot, including those that are reserved for it.
  [[nodiscard]] woken withdraw(account who);
  /// Releases everything that the account holds.
  [[nodiscard]] woken remove(account who);

 private:
  struct share {
    std::size_t used = 0, reserved = 0;
    bool waits = false;
    [[nodiscard]] std::size_t held() const { return used + reserved; }
  };
  [[nodiscard]] woken reserve_free_slots();

  slot_limits limits_;
  std::unordered_map<account, share> shares_;
  std::deque<account> waiting_; ///< the one that was served longest ago is first
  std::size_t held_ = 0;
};

} // namespace burrow::webhooks
