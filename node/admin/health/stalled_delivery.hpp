// Whether the due messages of a subscription make no progress. This is judged from the delivery queue alone, so it does
// not depend on the sender noticing its own fault. Pure.
#pragma once

#include "cluster/queue/types/effect.hpp"

#include <algorithm>

namespace burrow {

struct delivery_flow {
  std::uint64_t visible = 0, blocked = 0, claimed = 0; ///< as in queue::queue_summary
  instant oldest_visible{}, rate_due{};
  queue::activity minute{};
  bool is_paused = false;
};

[[nodiscard]] inline bool is_stalled(const delivery_flow& flow, instant now) {
  // A sender with a slow receiver returns what it has claimed ahead six times a minute.
  constexpr std::uint64_t futile_claims_per_minute = 60;
  const bool has_due = flow.visible > flow.blocked;
  if (flow.is_paused || (!has_due && flow.claimed == 0)) return false;
  const std::uint64_t settled = flow.minute.deleted + flow.minute.dead + flow.minute.retried;
  // A message that is returned counts as visible from then on, so its age does not show this.
  if (flow.minute.claimed >= futile_claims_per_minute * std::max<std::uint64_t>(flow.claimed + settled, 1)) return true;
  // A request in flight may take minutes, but it ends as a delivery or as a failure.
  return settled == 0 && flow.claimed == 0 && flow.rate_due <= now && flow.oldest_visible != no_instant &&
         flow.oldest_visible + std::chrono::minutes(1) <= now;
}

} // namespace burrow
