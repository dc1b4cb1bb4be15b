// The running times of recently finished jobs, by kind. They come from the queue's endings, because a histogram would
// mix the kinds and count on the hot path.
#pragma once

#include "node/admin/common/shard_client.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

/// The schema FinishedKinds, from up to 1000 jobs that are done.
/// Blocks its caller. Error: not_leader, if a shard did not respond.
[[nodiscard]] result<nlohmann::ordered_json> kind_durations(const shard_client& shards, const queue_ref& name);

} // namespace burrow
