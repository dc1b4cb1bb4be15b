// Tells a node's data directory from a copy of it (cluster/backup/series.hpp).
#pragma once

#include "cluster/backup/series.hpp"

namespace burrow {

/// The root of the file system that has this directory.
[[nodiscard]] std::string mount_point_of(const std::string& directory);

/// Empty if the directory cannot be examined. Records its path in it, so that a rename does not change the result.
[[nodiscard]] std::string describe_directory(const std::string& data);
[[nodiscard]] std::optional<backup::directory_identity> decode_directory_identity(std::string_view reply);

} // namespace burrow
