// Splits an insert by partition, and joins the results in the order of the items.
//
// Items with the same key always share a part, so they keep their order even if the part is sent again. Concurrent
// inserts need no order: a connection has one operation in flight, into which it merges its pipelined inserts.
#pragma once

#include "cluster/routing/inserts/free_choice.hpp"
#include "cluster/routing/inserts/key_search.hpp"

namespace burrow::partitioning {

/// Both arguments must outlive the job.
[[nodiscard]] job_ptr make_insert_job(free_choice& choice, expired_keys& expired);

} // namespace burrow::partitioning
