// The jobs that serve takes and lists of a partitioned queue, and what they share (README.md).
#pragma once

#include "cluster/routing/job.hpp"

#include <cstddef>

namespace burrow::partitioning {

/// The job for a request that does not simply take the next messages of any one partition; otherwise null.
[[nodiscard]] job_ptr make_job_for(const queue_context& queue, const operation& what);

/// Lists or takes from one partition after the other. The first `passed` partitions are not read unless it has to wait.
[[nodiscard]] job_ptr make_scan(partition_cursor start, std::size_t passed);
/// Turns the request's marker into a cursor, and delegates to a scan.
[[nodiscard]] job_ptr make_marker_lookup();
/// Lists the messages that `filter.ids` names.
[[nodiscard]] job_ptr make_id_lookup();

/// The position of a take or list.
[[nodiscard]] const queue::position& position_of(const operation& what);
[[nodiscard]] bool is_lifo_list(const operation& what);
[[nodiscard]] bool has_client_left(const operation& what);

/// A part that only reads. It has no client, so withdrawing it does not affect the request.
[[nodiscard]] operation read_part(operation_body body, duration wait = duration{0});
/// A part that runs `take` for the request `whole`. It never waits at its partition.
[[nodiscard]] operation take_part(const operation& whole, queue::take take);

/// The error in a result that is not of the expected type.
[[nodiscard]] error error_in(const operation_result& outcome);

} // namespace burrow::partitioning
