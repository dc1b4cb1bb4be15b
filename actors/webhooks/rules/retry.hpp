// When a failed delivery is tried again.
#pragma once

#include "cluster/queue/types/subscription.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace burrow::webhooks {

inline constexpr std::uint32_t attempts_default = 30;
inline constexpr duration retry_after_min{1'000};

/// The first attempt and all retries of a policy, at most limits::dead_letter_claims_max.
[[nodiscard]] std::uint32_t attempts_of(const queue::retry_policy& policy);

/// The delay after attempt number `attempt`, counted from 1. Without a policy it doubles from 5 s to 1 h, and `random`
/// adds up to a fifth, so that messages that failed together do not return together.
[[nodiscard]] duration retry_delay(const std::optional<queue::retry_policy>& policy, std::uint32_t attempt,
                                   std::uint64_t random);

/// A Retry-After header, in seconds or as a date, limited to between 1 s and 1 h. Nothing if it is neither.
[[nodiscard]] std::optional<duration> parse_retry_after(std::string_view value, instant now);

} // namespace burrow::webhooks
