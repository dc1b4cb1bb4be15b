// Tells a node's data directory from a copy of it (cluster/backup/series.hpp).
#pragma once

#include "cluster/backup/series.hpp"

namespace burrow {

/// The query for another node's directory. The reply is that of describe_directory().
inline constexpr std::string_view directory_identity_asked = "backup-directory";

/// Empty if the directory cannot be examined.
[[nodiscard]] std::string describe_directory(const std::string& data);
[[nodiscard]] std::optional<backup::directory_identity> decode_directory_identity(std::string_view reply);

} // namespace burrow
