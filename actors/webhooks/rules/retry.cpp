#include "actors/webhooks/rules/retry.hpp"

#include "actors/text/json_scan.hpp"
#include "actors/text/timestamp.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <cmath>
#include <string>

namespace burrow::webhooks {
namespace {

constexpr duration first_delay{5'000}, longest_delay{3'600'000};
constexpr std::uint64_t linear_step_s = 5;

/// Retries between the minimum and the maximum delay.
std::uint64_t backoff_steps(const queue::retry_policy& policy) {
  if (policy.backoff_retries) return *policy.backoff_retries;
  const std::uint64_t span = policy.max_delay_s - std::min(policy.min_delay_s, policy.max_delay_s);
  const bool is_linear = policy.backoff == queue::backoff_function::linear;
  return (span + (is_linear ? linear_step_s - 1 : 0)) / linear_step_s;
}

/// `step` counts from 0.
double backoff_seconds(const queue::retry_policy& policy, std::uint64_t step) {
  const double low = policy.min_delay_s, high = policy.max_delay_s;
  const auto n = static_cast<double>(step), last = static_cast<double>(backoff_steps(policy) - 1);
  if (step == 0) return low;
  if (policy.backoff == queue::backoff_function::linear)
    return low + n * (policy.backoff_retries ? (high - low) / last : linear_step_s);
  if (policy.backoff == queue::backoff_function::arithmetic)
    return low + (high - low) * n * (n + 1) / (last * (last + 1));
  const double base = std::max(low, 1.0); // geometric and exponential are the same curve
  return base * std::pow(high / base, n / last);
}

/// `retry` counts from 0.
double policy_seconds(const queue::retry_policy& policy, std::uint64_t retry) {
  if (retry < policy.no_delay_retries) return 0;
  retry -= policy.no_delay_retries;
  if (retry < policy.min_delay_retries) return policy.min_delay_s;
  retry -= policy.min_delay_retries;
  return retry < backoff_steps(policy) ? backoff_seconds(policy, retry) : policy.max_delay_s;
}

} // namespace

std::uint32_t attempts_of(const queue::retry_policy& policy) {
  const auto all =
      backoff_steps(policy) + 1 + policy.no_delay_retries + policy.min_delay_retries + policy.max_delay_retries;
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(all, limits::dead_letter_claims_max));
}

duration retry_delay(const std::optional<queue::retry_policy>& policy, std::uint32_t attempt, std::uint64_t random) {
  const auto retry = std::max(attempt, 1U) - 1;
  if (policy)
    return std::chrono::seconds{
        std::min<std::int64_t>(std::llround(policy_seconds(*policy, retry)), limits::hide_s_max)};
  const auto plain = std::min<duration>(first_delay * (std::int64_t{1} << std::min(retry, 20U)), longest_delay);
  return plain + duration{static_cast<std::int64_t>(random % static_cast<std::uint64_t>(plain.count() / 5))};
}

std::optional<duration> parse_retry_after(std::string_view value, instant now) {
  auto seconds = json_natural(value);
  if (!seconds) {
    if (!value.empty() && value.find_first_not_of("0123456789") == std::string_view::npos) return longest_delay;
    const auto date = parse_http_date(value);
    if (!date) return std::nullopt;
    seconds = date->ms / 1000 - now.ms / 1000;
  }
  return std::chrono::seconds{
      std::clamp<std::int64_t>(*seconds, retry_after_min.count() / 1000, longest_delay.count() / 1000)};
}

} // namespace burrow::webhooks
