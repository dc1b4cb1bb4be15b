// A restored copy must not call the receivers of the original, so every restore pauses the subscriptions.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/result.hpp"
#include "cluster/storage/store.hpp"

namespace burrow {

/// Whether the shard's stored state has any. Errors: corrupt, io_failed.
[[nodiscard]] result<bool> stores_subscriptions(const store& data, shard_id shard);

/// Call it after reidentify_replica() has applied the shard's log. A shard without subscriptions is not touched.
/// Errors: corrupt, io_failed.
[[nodiscard]] result<void> pause_subscriptions(store& data, shard_id shard, node_id self);

} // namespace burrow
