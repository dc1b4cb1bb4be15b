// Which jobs may share a worker, if some of them may have killed their earlier workers (rule 8 of worker-rules.md).
#pragma once

#include "node/cli/commands/work/types.hpp"

#include <algorithm>

namespace burrow::work {

struct job_risk {
  bool is_last = false; ///< on its last attempt, unless that is its only one, which nothing can protect
  bool has_lost_worker = false;
  bool is_suspect = false;

  [[nodiscard]] bool is_last_suspect() const { return is_suspect && is_last; }
  [[nodiscard]] bool endangers(const job_risk& other) const {
    return other.is_last && (is_suspect || (other.is_suspect && has_lost_worker));
  }
  [[nodiscard]] bool conflicts_with(const job_risk& other) const { return endangers(other) || other.endangers(*this); }
};

inline job_risk risk_of(const claimed_message& message, std::uint64_t max_claims) {
  const bool is_last = max_claims > 0 && message.attempt >= max_claims && message.attempt > 1;
  // One lost worker is usually a crash of its machine, so it counts only on the last attempt.
  return {.is_last = is_last,
          .has_lost_worker = message.expired_claims > 0,
          .is_suspect = message.expired_claims >= (is_last ? 1U : 2U)};
}

/// It doubles with each lost worker, so that even a long job finishes in the end before the culprit joins it.
inline duration probation_time(const claimed_message& suspect, duration hide) {
  const auto doublings = std::clamp<std::uint64_t>(suspect.expired_claims, 2, 20) - 2;
  return hide * (std::int64_t{1} << doublings);
}

} // namespace burrow::work
