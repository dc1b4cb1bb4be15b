// A trim brings a partitioned queue with `drop_oldest` back to its limits after copies, which pass no router on their
// way in (README.md).
#pragma once

#include "cluster/routing/job.hpp"

namespace burrow::partitioning {

/// Only the node that leads the home drops. Others count, and make the home emit `overflow_possible` if there is an
/// excess.
enum class trim_role : std::uint8_t { drop, count };

/// A purge of an empty range, so it removes nothing from a queue that has one partition by now. Its result is a
/// purge_reply once every partition was counted, and any excess was dropped or reported.
[[nodiscard]] operation trim_operation(queue_ref queue, trim_role role);
[[nodiscard]] bool is_trim(const operation& command);
[[nodiscard]] job_ptr make_trim_job();

} // namespace burrow::partitioning
