// Arithmetic on the quantities that a queue's settings limit. In a `queue_usage` that holds limits, 0 means no limit.
#pragma once

#include "cluster/queue/types/defaults.hpp"
#include "cluster/queue/types/settings.hpp"

#include <algorithm>
#include <array>

namespace burrow::partitioning {

using queue::queue_usage;
using quantity = std::uint64_t queue_usage::*;

inline constexpr std::array<quantity, 3> quantities{&queue_usage::messages, &queue_usage::bytes, &queue_usage::claimed};

/// `a - b`, but at least 0.
[[nodiscard]] inline std::uint64_t minus(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }

[[nodiscard]] inline queue_usage plus(queue_usage a, const queue_usage& b) {
  for (const quantity which : quantities) a.*which += b.*which;
  return a;
}

[[nodiscard]] inline queue_usage minus(queue_usage a, const queue_usage& b) {
  for (const quantity which : quantities) a.*which = minus(a.*which, b.*which);
  return a;
}

/// `amount` without the quantities that have no limit.
[[nodiscard]] inline queue_usage limited_part(queue_usage amount, const queue_usage& limits) {
  for (const quantity which : quantities)
    if (limits.*which == 0) amount.*which = 0;
  return amount;
}

[[nodiscard]] inline bool is_zero(const queue_usage& amount) { return amount == queue_usage{}; }

} // namespace burrow::partitioning
