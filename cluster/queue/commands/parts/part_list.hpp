// The query list_parts. Like a lookup, it shows a part as live until an entry has stored its ending.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Check txn.ok().
[[nodiscard]] parts_answer read_parts(work& txn, const queue_state& queue, const list_parts& request);

} // namespace burrow::queue
