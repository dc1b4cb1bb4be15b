// The coordinator of a backup: cut, copy, manifest. And the removal of old backups. The caller holds the lease.
#pragma once

#include "cluster/backup/copy.hpp"

namespace burrow::backup {

struct create_options {
  hash128 cluster;
  placement::routing routing;
  std::string program;
  std::vector<shard_id> shards; ///< all that the cluster has
  bool partial = false;         ///< continue without shards that have no leader
  bool full = false;            ///< share nothing with earlier backups
  std::size_t object_bytes = copy_options{}.object_bytes;
};

/// After an error the backup has no manifest, unless the target stored it and then stopped responding; that backup is
/// complete. prune() removes the objects that were left. Errors: unavailable, corrupt, stopped, those of the target.
[[nodiscard]] result<manifest> create_backup(cluster_access& cluster, target& to, const create_options& options);

struct prune_options {
  hash128 cluster;      ///< objects of other clusters are never touched
  std::size_t keep = 0; ///< complete backups; 0 keeps all
};

/// Removes old manifests, and then the objects that no manifest names, so it can stop at any point. Partial and
/// unreadable backups do not count towards `keep`. Returns the ids of the removed backups.
[[nodiscard]] result<std::vector<std::string>> prune(target& in, const prune_options& options);

} // namespace burrow::backup
