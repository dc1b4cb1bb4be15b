// What the leader of the parts' shard does with its tallies: it lists their reports, and moves or erases them as the
// parents' shards have responded (revise_tallies). Check txn.ok() after each function.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

[[nodiscard]] tallies_answer read_tallies(work& txn, const list_tallies& request);

/// Erases the records of an erased tally and deletes its live parts, as far as the budget allows. False if some remain.
[[nodiscard]] bool sweep_tally(work& txn, const queue_ref& parts_queue, queue_number tally);

} // namespace burrow::queue
