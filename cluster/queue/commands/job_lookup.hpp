// The query get_jobs: for each id, the live message or else its ending.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// The caller discards the draft. Check txn.ok().
[[nodiscard]] jobs_answer read_jobs(work& txn, queue_state& queue, const get_jobs& request);

} // namespace burrow::queue
