// Brings the other partitions of a queue in step with its home. Every step can be repeated, by any dispatcher.
#pragma once

#include "cluster/routing/job.hpp"

#include <functional>

namespace burrow::partitioning {

/// The flag says whether all shards have confirmed. Never called before the function that takes it returns.
using copy_handler = std::function<void(queue_context&, bool)>;

/// Gives the home's settings and layout to `shards`, which must not be empty.
void copy_settings(queue_context& queue, const queue::settings& value, const queue::layout& of_home,
                   std::vector<shard_id> shards, copy_handler then);

/// Turns all partitions of an ending layout into tombstones. The home comes last, because it is the only record of
/// where the others are.
void end_partitions(queue_context& queue, const queue::layout& ending, copy_handler then);

} // namespace burrow::partitioning
