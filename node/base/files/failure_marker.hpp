// The file named by the setting disk.failure_marker. After a failed sync the page cache can hold data that the disk
// does not, so a restarted node would build on it. systemd can be told not to restart on that exit status. Kubernetes
// cannot, so there the node has to refuse by itself.
#pragma once

#include "cluster/base/result.hpp"

#include <string>

namespace burrow {

/// Sets the marker's path for this process; an empty path means no marker. Call it before the store opens.
/// Errors: sync_failed if the marker exists, config_invalid if it could not be created later.
[[nodiscard]] result<void> use_failure_marker(const std::string& path);
/// Creates the marker, if there is a path. Any thread may call this.
void create_failure_marker();

} // namespace burrow
