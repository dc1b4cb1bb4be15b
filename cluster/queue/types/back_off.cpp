#include "cluster/queue/types/back_off.hpp"

#include "cluster/base/random.hpp"

#include <algorithm>

namespace burrow::queue {

duration back_off(const queue_rules& rules, const message& item) {
  constexpr std::uint32_t doublings_max = 21; // 2^21 s is more than any retry_delay_max
  const std::uint32_t attempt = std::max<std::uint32_t>(item.claims, 1);
  const std::uint64_t first_s = std::max<std::uint32_t>(rules.retry_delay_s.value_or(0), 1);
  const std::uint64_t delay_ms =
      1000 * std::min<std::uint64_t>(first_s << std::min(attempt - 1, doublings_max),
                                     rules.retry_delay_max_s.value_or(retry_delay_max_default_s));
  const std::uint64_t jitter_ms = random(version_of(item.place, attempt)).between(0, delay_ms / 5);
  return duration{static_cast<std::int64_t>(delay_ms + jitter_ms)};
}

duration cut_to_ttl(duration delay, const message& item, instant start) {
  if (item.expires == no_instant) return delay;
  return std::min(delay, std::max(item.ttl_end() - start, duration{0}) / 2);
}

bool fits_ttl(duration delay, const message& item, instant start) {
  constexpr duration claim_time{1000};
  return item.expires == no_instant || delay == duration{0} || start + delay + claim_time <= item.ttl_end();
}

} // namespace burrow::queue
