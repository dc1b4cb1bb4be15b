// A restored cluster must not run the jobs of the original, which may still exist.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/result.hpp"
#include "cluster/storage/store.hpp"

namespace burrow {

/// Logs a pause for each schedule of a shard that has this node as its only voter. No replica may be running.
[[nodiscard]] result<void> pause_schedules(store& data, shard_id shard, node_id self);
/// How many schedules that would pause.
[[nodiscard]] result<std::size_t> count_running_schedules(const store& data, shard_id shard);

} // namespace burrow
