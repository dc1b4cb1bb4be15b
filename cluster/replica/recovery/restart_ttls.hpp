// Gives the messages and subscriptions of a restored shard their whole ttl again (queue/ttl_restart.hpp).
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/result.hpp"
#include "cluster/base/time.hpp"
#include "cluster/storage/store.hpp"

namespace burrow {

/// It changes the state outside the log, so call it once, after reidentify_replica() has applied the log, and before
/// the shard first runs. Errors: corrupt, io_failed.
[[nodiscard]] result<void> restart_ttls(store& data, shard_id shard, instant now);

} // namespace burrow
