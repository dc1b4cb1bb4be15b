// The coordinator of a backup: cut, copy, manifest. The caller holds the lease.
#pragma once

#include "cluster/backup/copy.hpp"

namespace burrow::backup {

struct create_options {
  hash128 cluster; ///< the id of the series
  placement::routing routing;
  std::string program;
  std::vector<shard_id> shards; ///< all that the cluster has
  bool partial = false;         ///< continue without shards that have no leader
  bool full = false;            ///< share nothing with earlier backups
  std::size_t object_bytes = copy_options{}.object_bytes;
  /// Called with the backup's id just before the manifest is written. An error stops the backup.
  std::function<result<void>(const std::string&)> before_seal = [](const std::string&) { return result<void>{}; };
};

/// Each backup reads a part of the objects that it could share with the previous one, and shares no damaged one.
struct shared_check {
  std::string after;                                  ///< where the previous check stopped; it is advanced
  std::uint64_t bytes_min = std::uint64_t{256} << 20; ///< the part is this large, or an eighth of the objects
  std::vector<std::string> damaged{};                 ///< the result: the names of corrupt and missing objects
};

/// After an error the backup has no manifest, unless the target stored it and then stopped responding; that backup is
/// complete. prune() removes the objects that were left. Errors: unavailable, corrupt, stopped, those of the target.
[[nodiscard]] result<manifest> create_backup(cluster_access& cluster, target& to, const create_options& options,
                                             shared_check* check = nullptr);

} // namespace burrow::backup
