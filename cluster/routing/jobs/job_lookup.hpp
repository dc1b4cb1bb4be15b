// The rules of a job lookup that the router, the queue actor and the admin views share.
#pragma once

#include "cluster/queue/types/query.hpp"

namespace burrow::partitioning {

[[nodiscard]] inline bool is_live(const std::optional<queue::job_status>& job) { return job && !job->has_ended(); }

/// Whether a lookup with `wait` is held: it has found its only job live, in a queue that will keep the ending.
[[nodiscard]] bool has_ending_to_wait_for(const queue::jobs_answer& found);

/// Adds what another partition knows of the same ids. The first live job wins, and otherwise the latest ending.
/// `total` may be empty.
void merge_jobs(queue::jobs_answer& total, const queue::jobs_answer& more);

/// Adds another partition's page of the same list. The result has only endings that no unexamined one can precede, and
/// obeys the limits of a single page. `total` may be empty.
void merge_endings(queue::endings_answer& total, const queue::endings_answer& more, std::size_t limit);

} // namespace burrow::partitioning
