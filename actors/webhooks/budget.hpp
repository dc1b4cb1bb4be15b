// Shares the node's webhook requests, and the memory for their bodies, among accounts. While a resource is scarce, what
// is freed is reserved for the waiting account that holds the least, and for equal ones in turn. Receivers that hang
// therefore cannot take the share of an account whose receivers respond. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <unordered_map>
#include <utility>
#include <vector>

namespace burrow::webhooks {

/// A slot is one take or request; the others are bytes. Large bodies have their own memory, so that small ones neither
/// wait behind them nor starve them.
enum class resource : std::uint8_t { slots, small_bodies, large_bodies };
inline constexpr std::array all_resources{resource::slots, resource::small_bodies, resource::large_bodies};

template <class Value>
struct per_resource {
  std::array<Value, all_resources.size()> values{};
  [[nodiscard]] Value& operator[](resource kind) { return values[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] const Value& operator[](resource kind) const { return values[static_cast<std::size_t>(kind)]; }
};

/// An amount above a limit is granted while nothing else is held under that limit.
struct resource_limit {
  std::size_t per_account = 0, per_node = 0;
  /// If not 0, it replaces `per_account` while half of `per_node` is held, so that a few accounts cannot hold it all.
  std::size_t per_account_when_busy = 0;
};
using budget_limits = per_resource<resource_limit>;

/// The limits of a node with this much memory.
[[nodiscard]] budget_limits budget_limits_for(std::uint64_t memory_bytes);

class budget {
 public:
  using account = std::uint64_t;

  explicit budget(const budget_limits& limits);

  /// If it fails, the account waits for this amount until it withdraws.
  [[nodiscard]] bool acquire(account who, resource kind, std::size_t amount);
  void release(account who, resource kind, std::size_t amount);
  /// The account needs no more of the resource, including what is reserved for it.
  void withdraw(account who, resource kind);
  /// Releases everything that the account holds.
  void remove(account who);

  /// The accounts for which something has been reserved. Each must call acquire() or withdraw().
  [[nodiscard]] std::vector<account> take_woken() { return std::exchange(woken_, {}); }
  [[nodiscard]] std::size_t held(resource kind) const { return pools_[kind].held; }

 private:
  struct share {
    std::size_t used = 0, reserved = 0;
    std::size_t wanted = 0; ///< 0 = it does not wait
    [[nodiscard]] std::size_t held() const { return used + reserved; }
  };
  struct pool {
    resource_limit limit;
    std::unordered_map<account, share> shares;
    std::deque<account> waiting; ///< the one that was served longest ago is first
    std::size_t held = 0;

    [[nodiscard]] std::size_t account_limit() const;
    /// Ignores accounts that wait because of their own limit.
    [[nodiscard]] std::deque<account>::iterator next_waiting();
  };
  void reserve_for_waiting(pool& from);

  per_resource<pool> pools_;
  std::vector<account> woken_;
};

} // namespace burrow::webhooks
