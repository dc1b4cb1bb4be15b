// What a restore would bring back from the copy of a single node's store. The copy is not changed.
#pragma once

#include "cluster/backup/verify.hpp"
#include "node/offline/backup_verify.hpp"

namespace burrow {

struct copy_census {
  backup_manifest manifest;
  backup::census_by_tenant tenants;
  std::vector<std::string> damaged; ///< shards whose messages may be missing from `tenants`, and why
};

/// Reads no bodies, and checks only the sizes of the files. `step` counts shards. Errors: config_invalid (there is no
/// backup that this version can read), corrupt, io_failed, unavailable (ended by `step`).
[[nodiscard]] result<copy_census> take_copy_census(const std::string& directory, instant now,
                                                   const backup_progress& step);

} // namespace burrow
