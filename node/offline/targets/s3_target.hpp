// A bucket of an S3-compatible server: one PUT per object, and ListObjectsV2.
#pragma once

#include "node/offline/targets/open_target.hpp"

namespace burrow {

/// Error: config_invalid.
[[nodiscard]] result<std::unique_ptr<backup::target>> open_s3_target(target_options options);

} // namespace burrow
