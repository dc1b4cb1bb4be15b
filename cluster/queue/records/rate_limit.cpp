#include "cluster/queue/records/rate_limit.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::uint64_t divide_up(std::uint64_t amount, std::uint64_t by) { return (amount + by - 1) / by; }

struct leaky_bucket {
  std::uint64_t paid_per_ms = 0, message_cost = 0, capacity = 0;
  bool operator==(const leaky_bucket&) const = default;

  explicit leaky_bucket(const queue_rules& rules) {
    if (!rules.has_rate()) return;
    const std::uint64_t partitions = rules.partitions.value_or(1);
    paid_per_ms = rules.rate.value_or(0);
    message_cost = partitions * rules.rate_period_s.value_or(1) * 1000;
    capacity = divide_up(rules.burst(), partitions) * message_cost;
  }

  [[nodiscard]] std::uint64_t debt(const queue_rate& state, instant now) const {
    const std::uint64_t before = std::min(state.debt, capacity);
    const auto elapsed_ms = static_cast<std::uint64_t>(std::max(now - state.at, duration{0}).count());
    return before == 0 || elapsed_ms >= divide_up(before, paid_per_ms) ? 0 : before - elapsed_ms * paid_per_ms;
  }
};

} // namespace

std::uint64_t messages_within_rate(const queue_record& queue, instant now) {
  const leaky_bucket bucket(queue.rules);
  return bucket.message_cost == 0 ? no_rate_limit
                                  : (bucket.capacity - bucket.debt(queue.rate, now)) / bucket.message_cost;
}

duration rate_wait(const queue_record& queue, instant now) {
  const leaky_bucket bucket(queue.rules);
  const std::uint64_t needed = bucket.debt(queue.rate, now) + bucket.message_cost;
  if (needed <= bucket.capacity || bucket.paid_per_ms == 0) return duration{0};
  return duration{static_cast<std::int64_t>(divide_up(needed - bucket.capacity, bucket.paid_per_ms))};
}

void spend_rate(queue_record& queue, std::uint64_t messages, instant now) {
  if (messages == 0) return;
  const leaky_bucket bucket(queue.rules);
  queue.rate = {bucket.debt(queue.rate, now) + messages * bucket.message_cost, now};
}

void adapt_rate(queue_record& queue, const queue_rules& next, instant now) {
  const leaky_bucket before(queue.rules), after(next);
  if (before == after) return;
  std::uint64_t debt = before.debt(queue.rate, now);
  if (debt > 0 && before.message_cost != after.message_cost)
    debt = divide_up(debt, before.message_cost) * after.message_cost;
  debt = std::min(debt, after.capacity);
  queue.rate = debt == 0 ? queue_rate{} : queue_rate{debt, now};
  // A delivery queue may be waiting for the old rate.
  if (auto& target = queue.fanout.target; target && target->missing_since == no_instant) target->retry_at = no_instant;
}

} // namespace burrow::queue
