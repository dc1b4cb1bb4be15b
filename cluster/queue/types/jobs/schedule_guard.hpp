// A client's put, pause or erasure of a schedule can be conditional (version_0_10). Its `run.revision` is then the
// revision that the schedule must still have, and the command fails with etag_mismatch otherwise.
#pragma once

#include "cluster/queue/types/schedule.hpp"

namespace burrow::queue {

/// Stands for the revision of a schedule that does not exist. Part of the log format.
inline constexpr std::uint64_t absent_schedule_revision = ~std::uint64_t{0};

/// The leader's own actions have a revision in every version (schedule_run).
[[nodiscard]] inline bool is_conditional(const change_schedule& command) {
  const bool is_of_leader = command.action == schedule_action::skip || command.action == schedule_action::postpone;
  return !is_of_leader && command.run.revision != 0;
}

} // namespace burrow::queue
