// The node's share of ~redrive (actors/gateway/api/partial_redrive.hpp). It runs dry runs, and adds a plan to redrives
// that need one. The task itself is stored and run by the queue's shards.
#pragma once

#include "actors/gateway/api/partial_redrive.hpp"
#include "node/admin/common/shard_client.hpp"

namespace burrow {

/// Blocks; any thread.
[[nodiscard]] queue::task_reply prepare_redrive(const shard_client& shards, const operation& request,
                                                partial_redrive& part);

} // namespace burrow
