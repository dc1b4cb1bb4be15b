// The query list_endings. Like a lookup, it shows only stored endings (job_lookup.hpp).
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Check txn.ok().
[[nodiscard]] endings_answer read_endings(work& txn, const queue_state& queue, const list_endings& request);

} // namespace burrow::queue
