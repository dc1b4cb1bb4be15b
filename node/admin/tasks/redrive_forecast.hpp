// The dry run of a redrive: applies the rules of a task's step (cluster/queue/commands/moves/redrive.cpp) to the
// messages as they are now. Blocks its caller.
#pragma once

#include "actors/gateway/api/partial_redrive.hpp"
#include "node/admin/tasks/task_survey.hpp"

namespace burrow {

/// Whether the queue has settings, as a delivery queue has while its subscription exists. Returns nothing if the shard
/// did not respond.
[[nodiscard]] std::optional<bool> has_settings(const shard_client& shards, const queue_ref& name, shard_id home);

/// Returns nothing if a shard did not respond.
[[nodiscard]] std::optional<redrive_forecast> forecast_redrive(const task_source& source, const queue::redrive& request,
                                                               const queue::task_filter& filter);

} // namespace burrow
