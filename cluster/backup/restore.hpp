// Fills an empty store with a backup, as the only node of a new cluster.
#pragma once

#include "cluster/backup/read.hpp"
#include "cluster/base/random.hpp"

namespace burrow::backup {

/// The keys in shard 0's registry that describe the backups of a cluster.
inline constexpr std::string_view registry_prefix = "backup/";

/// Each shard gets a replica on `self`, in a new term and life (cluster/replica/README.md, "Re-identification"). Shards
/// that a partial backup lacks start empty. Shard 0 keeps its registry, except for the old cluster's nodes, map and
/// backups. A shard that has lost data is rebuilt from the rest. The caller writes the node's record. Errors: those of
/// load_shard().
[[nodiscard]] result<void> restore_store(target& from, const manifest& backup, store& into, node_id self,
                                         random& replica_ids, const read_observer& observer,
                                         damage_report* damage = nullptr);

} // namespace burrow::backup
