// A job from its claim until its outcome is confirmed.
#pragma once

#include "node/cli/commands/work/job_risk.hpp"
#include "node/cli/commands/work/types.hpp"

#include <map>

namespace burrow::work {

enum class phase : std::uint8_t { waiting, running, finished };
enum class cancel_reason : std::uint8_t { none, timeout, shutdown, lost };

struct held_job {
  std::shared_ptr<const claimed_message> message;
  std::string fifo_group; ///< empty if the order does not matter
  phase state = phase::waiting;
  job_risk risk;
  bool is_declined = false;
  cancel_reason cancelled = cancel_reason::none;
  instant confirmed; ///< when the last request that claimed or extended it was sent
  instant received;
  instant started;                 ///< equal to `received` while it waits
  std::optional<duration> elapsed; ///< set if it ran
  std::string progress;            ///< until a node has confirmed it
  job_result result;
  instant report_at; ///< not before, after a node has refused the outcome
  unsigned report_failures = 0;
  bool ends_batch = false; ///< its outcome was in a request that was too large
};
using job_map = std::map<std::uint64_t, held_job>; ///< in the order of their claims

} // namespace burrow::work
