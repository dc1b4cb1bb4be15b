// Counts of discarded messages, and the forecast of the next expiry. records/discards.hpp stores them.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace burrow::queue {

/// Why a message left without an acknowledgement, a move or a request to delete it. Stored: never renumber.
enum class discard_reason : std::uint8_t {
  expired = 0,
  dropped = 1,
  given_up = 2,
  subscription_expired = 3,
  subscription_deleted = 4
};
/// As in JSON, metrics and the log.
inline constexpr std::array<std::string_view, 5> discard_reason_names{"expired", "dropped", "given_up",
                                                                      "subscription_expired", "subscription_deleted"};

struct discard_tally {
  std::uint64_t count = 0;
  instant last{}; ///< no_instant while `count` is 0
  bool operator==(const discard_tally&) const = default;
  discard_tally& operator+=(const discard_tally& more) {
    count += more.count;
    last = std::max(last, more.last);
    return *this;
  }
};

struct discard_counts {
  std::array<discard_tally, discard_reason_names.size()> by_reason{};
  discard_tally unexpected{}; ///< those among them that raise an alert (discards.hpp)
  bool operator==(const discard_counts&) const = default;

  [[nodiscard]] const discard_tally& of(discard_reason reason) const {
    return by_reason.at(static_cast<std::size_t>(reason));
  }
  [[nodiscard]] discard_tally total() const {
    discard_tally sum;
    for (const auto& tally : by_reason) sum += tally;
    return sum;
  }
  [[nodiscard]] bool empty() const {
    return (by_reason[0].count | by_reason[1].count | by_reason[2].count | by_reason[3].count | by_reason[4].count) ==
           0;
  }
  discard_counts& operator+=(const discard_counts& more) {
    for (std::size_t i = 0; i < by_reason.size(); ++i) by_reason[i] += more.by_reason[i];
    unexpected += more.unexpected;
    return *this;
  }
};

/// What one entry did to the counts of a queue.
struct discard_change {
  queue_ref queue;
  discard_counts added;
  bool queue_deleted = false; ///< its counts were erased
};

/// The lifetime of a queue's oldest message. Empty unless its expiry would be an unexpected discard.
struct expiry_forecast {
  /// A warning is due when a message has used this much of its ttl.
  static constexpr std::int64_t warning_percent = 80;

  instant ttl_start{}, expires{};
  bool operator==(const expiry_forecast&) const = default;

  [[nodiscard]] bool empty() const { return expires == no_instant; }
  [[nodiscard]] instant warns_from() const {
    return {ttl_start.ms + (expires.ms - ttl_start.ms) * warning_percent / 100};
  }
  [[nodiscard]] bool warns(instant now) const { return !empty() && warns_from() <= now; }
  /// From 0 to 1000.
  [[nodiscard]] std::int64_t used_per_mille(instant now) const {
    const auto ttl_ms = std::max<std::int64_t>(expires.ms - ttl_start.ms, 1);
    return std::clamp<std::int64_t>(now.ms - ttl_start.ms, 0, ttl_ms) * 1000 / ttl_ms;
  }
  /// Of two partitions, keeps the one that warns first.
  void merge(const expiry_forecast& other) {
    if (!other.empty() && (empty() || other.warns_from() < warns_from())) *this = other;
  }
};

// The log, `queue why` and `doctor` share this wording.

/// As in "5 messages (3 expired, 2 dropped by drop_oldest)".
[[nodiscard]] std::string describe_discards(const discard_counts& counts);
/// As in "shop/orders". For a delivery queue it also names the subscription and its source.
[[nodiscard]] std::string describe_queue(const queue_ref& ref, bool is_delivery_queue);

} // namespace burrow::queue
