// The rate of a queue, as a leaky bucket in its record (version_jobs). Each message that is taken adds to a debt, which
// the shard's time pays off. A take gets as many messages as keep the debt within the burst. So in any interval T of
// shard time, at most burst + T * rate / period messages are taken.
//
// A message costs period_ms * partitions, and a millisecond pays off `rate`. The arithmetic is therefore exact, also
// for a partition's fraction of the rate. A partition's burst is its share, rounded up.
#pragma once

#include "cluster/queue/records/records.hpp"

namespace burrow::queue {

inline constexpr std::uint64_t no_rate_limit = ~std::uint64_t{0};

/// The terms of a rate. All are 0 if there is none.
struct leaky_bucket {
  std::uint64_t paid_per_ms = 0, message_cost = 0, capacity = 0;
  bool operator==(const leaky_bucket&) const = default;

  [[nodiscard]] static leaky_bucket of_queue(const queue_rules& rules);
  /// A group lies in one partition, so its rate is not divided.
  [[nodiscard]] static leaky_bucket of_group(const queue_rules& rules);

  [[nodiscard]] duration time_to_pay(std::uint64_t amount) const;
  [[nodiscard]] std::uint64_t debt(const queue_rate& state, instant now) const;
  /// The time until it allows the next message; 0 = now.
  [[nodiscard]] duration wait(const queue_rate& state, instant now) const;
  /// The state after `messages` more are taken.
  [[nodiscard]] queue_rate after(const queue_rate& state, std::uint64_t messages, instant now) const;
};

/// The queue must have a rate.
[[nodiscard]] std::uint64_t messages_within_rate(const queue_record& queue, instant now);
/// How many messages the rate allows now.
[[nodiscard]] inline std::uint64_t rate_allowance(const queue_record& queue, instant now) {
  return queue.rules.has_rate() ? messages_within_rate(queue, now) : no_rate_limit;
}
/// The time until the rate allows the next message; 0 = now.
[[nodiscard]] duration rate_wait(const queue_record& queue, instant now);
/// Whether a message is visible, and neither its group nor the rate holds it back.
[[nodiscard]] inline bool can_take_now(const queue_record& queue, instant now) {
  return queue.takeable() > 0 && rate_allowance(queue, now) > 0;
}

/// Counts messages as taken. The queue must have a rate that allows them.
void spend_rate(queue_record& queue, std::uint64_t messages, instant now);
/// Call it before the queue's rules become `next`. What was used of the old burst stays used, up to the new one.
void adapt_rate(queue_record& queue, const queue_rules& next, instant now);

} // namespace burrow::queue
