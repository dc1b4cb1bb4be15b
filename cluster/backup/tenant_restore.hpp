// Restores one tenant into a running cluster.
//
// Messages are sent as numbered arrivals from shard 0, which never moves messages itself. A shard ignores a number that
// it has seen, so a restore that is repeated with the same `life` continues where it stopped, and duplicates nothing.
//
// A partitioned queue gets a new layout, because the running cluster may have other shards, or the queue may exist
// there already. Messages are placed by that layout.
#pragma once

#include "cluster/backup/cluster_access.hpp"
#include "cluster/backup/read.hpp"
#include "cluster/base/limits.hpp"

namespace burrow::backup {

struct tenant_restore_options {
  tenant_id tenant, as;
  placement::routing routing; ///< of the running cluster
  /// Higher than that of any earlier restore into this cluster, unless this continues the latest one.
  std::uint64_t life = 1;
  bool restarts_ttl = false;                           ///< each message gets its whole ttl again, from now
  std::size_t partitions_max = limits::partitions_max; ///< a queue that had more partitions gets this many
  bool accepts_loss = false;                           ///< restore the rest of a damaged backup
};

struct tenant_restore_counts {
  std::uint64_t queues = 0, messages = 0;
  std::uint64_t expired = 0; ///< left out, and not counted in `messages`
  damage_report damage{};
};

/// `scratch` is an empty store with room for the tenant. Nothing is sent before all of it has been read and checked.
/// Errors: config_invalid (the backup lacks the tenant), unavailable, stopped, and those of load_shard().
[[nodiscard]] result<tenant_restore_counts> restore_tenant(cluster_access& cluster, target& from,
                                                           const manifest& backup, store& scratch,
                                                           const tenant_restore_options& options);

} // namespace burrow::backup
