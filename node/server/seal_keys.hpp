// The keys that seal receipts and cursors: the cluster keeps them in shard 0, and the first one is drawn by whoever
// finds none there. Blocks its caller.
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"
#include "actors/identity/identity_changes.hpp"

namespace burrow {

inline constexpr const char* damaged_metadata_remedy =
    "If a file is damaged, restore a backup, or keep the readable data with `burrow shard repair 0 --accept-loss "
    "REASON --data DIR`. In a cluster whose other nodes are intact, replace this node instead";

/// Errors: unavailable (shard 0 is out of service), and what its replica answered: not_leader, busy, timed_out.
[[nodiscard]] result<std::vector<seal_key>> seal_keys(caf::actor_system& system, metadata_reach metadata);

} // namespace burrow
