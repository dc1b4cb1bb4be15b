// Predicts what an entry will read. Every miss aborts the entry, which is applied again after a load, so requesting the
// keys together saves rounds. A wrong prediction costs time, but cannot change a result.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <set>
#include <string>

namespace burrow::queue {

/// The keys that follow from the commands alone.
[[nodiscard]] std::set<std::string> initial_keys(const entry_command& entry);
/// Reads the keys that follow from what is in memory: a name leads to its message, and that to its group. Those that
/// have to be loaded are then in txn.state().missing().
void read_ahead(work& txn, const entry_command& entry);

} // namespace burrow::queue
