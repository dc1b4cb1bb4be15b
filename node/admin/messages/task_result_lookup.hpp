// The state of a task that has left its queue. Celery's and Django's backends store a result as a message that has the
// task's id as its name, and its state as metadata.
#pragma once

#include "node/admin/messages/message_lookup.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

struct task_result_lookup {
  nlohmann::ordered_json stored{}; ///< `queue` and `state`, or null
  std::string summary{};           ///< the state, or where to look; empty if nothing suggests that the id is a task's
};

/// Blocks its caller. If a shard does not respond, the summary says so.
[[nodiscard]] task_result_lookup look_up_task_result(const shard_client& shards, const lookup_request& request);

} // namespace burrow
