#include "cluster/queue/records/rate_limit.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

constexpr std::uint64_t divide_up(std::uint64_t amount, std::uint64_t by) { return (amount + by - 1) / by; }

} // namespace

leaky_bucket leaky_bucket::of_queue(const queue_rules& rules) {
  if (!rules.has_rate()) return {};
  const std::uint64_t partitions = rules.partitions.value_or(1);
  const std::uint64_t cost = partitions * rules.rate_period_s.value_or(1) * 1000;
  return {rules.rate.value_or(0), cost, divide_up(rules.burst(), partitions) * cost};
}

leaky_bucket leaky_bucket::of_group(const queue_rules& rules) {
  if (!rules.has_group_rate()) return {};
  const std::uint32_t rate = rules.group_rate.value_or(1), period_s = rules.group_rate_period_s.value_or(1);
  const std::uint64_t cost = std::uint64_t{period_s} * 1000;
  return {rate, cost, rules.group_rate_burst.value_or(default_burst(rate, period_s)) * cost};
}

duration leaky_bucket::time_to_pay(std::uint64_t amount) const {
  return duration{paid_per_ms == 0 ? 0 : static_cast<std::int64_t>(divide_up(amount, paid_per_ms))};
}

std::uint64_t leaky_bucket::debt(const queue_rate& state, instant now) const {
  const std::uint64_t before = std::min(state.debt, capacity);
  const duration elapsed = std::max(now - state.at, duration{0});
  return elapsed >= time_to_pay(before) ? 0 : before - static_cast<std::uint64_t>(elapsed.count()) * paid_per_ms;
}

duration leaky_bucket::wait(const queue_rate& state, instant now) const {
  const std::uint64_t needed = debt(state, now) + message_cost;
  return needed <= capacity ? duration{0} : time_to_pay(needed - capacity);
}

queue_rate leaky_bucket::after(const queue_rate& state, std::uint64_t messages, instant now) const {
  const std::uint64_t total = debt(state, now) + messages * message_cost;
  return total == 0 ? queue_rate{} : queue_rate{total, now};
}

std::uint64_t messages_within_rate(const queue_record& queue, instant now) {
  const auto bucket = leaky_bucket::of_queue(queue.rules);
  return bucket.message_cost == 0 ? no_rate_limit
                                  : (bucket.capacity - bucket.debt(queue.rate, now)) / bucket.message_cost;
}

duration rate_wait(const queue_record& queue, instant now) {
  return leaky_bucket::of_queue(queue.rules).wait(queue.rate, now);
}

void spend_rate(queue_record& queue, std::uint64_t messages, instant now) {
  if (messages == 0) return;
  queue.rate = leaky_bucket::of_queue(queue.rules).after(queue.rate, messages, now);
}

void adapt_rate(queue_record& queue, const queue_rules& next, instant now) {
  const auto before = leaky_bucket::of_queue(queue.rules), after = leaky_bucket::of_queue(next);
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
