// Lets a running node restore a tenant or queue from the copy of a single node's store.
//
// Such a copy has acknowledged messages that are only in its log, and it must not be changed. It is therefore restored
// into a scratch directory, which applies the log, and written from there as an ordinary cluster backup.
#pragma once

#include "cluster/backup/cluster_access.hpp"
#include "cluster/backup/target.hpp"

namespace burrow {

[[nodiscard]] bool is_store_copy(const std::string& location);

/// Returns a target below `scratch` with one backup, whose id is the same each time. Shards that are damaged in the
/// copy are missing from it. The caller removes `scratch`, also after an error.
/// Errors: stopped, no_space unless `reserve` bytes stay free, and those of restore_backup().
[[nodiscard]] result<std::unique_ptr<backup::target>> convert_store_copy(backup::cluster_access& coordinator,
                                                                         const std::string& directory,
                                                                         const std::string& scratch,
                                                                         std::uint64_t reserve);

} // namespace burrow
