// Tells a node's data directory from a copy of it (cluster/backup/series.hpp).
#pragma once

#include "cluster/backup/series.hpp"

namespace burrow {

/// Empty if the directory cannot be examined.
[[nodiscard]] std::string describe_directory(const std::string& data);
[[nodiscard]] std::optional<backup::directory_identity> decode_directory_identity(std::string_view reply);

} // namespace burrow
