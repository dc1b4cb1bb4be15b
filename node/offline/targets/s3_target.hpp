// A bucket of an S3-compatible server, through libcurl: path-style addresses, Signature Version 4, one PUT per object.
#pragma once

#include "node/offline/targets/open_target.hpp"

namespace burrow {

/// The fields have the names that the AWS CLI uses. There is no default server, and no other source of credentials.
struct s3_config {
  std::string endpoint_url, region = "us-east-1", aws_access_key_id, aws_secret_access_key, aws_session_token,
                            ca_bundle;
};

/// Parses `name = value` lines. Error: config_invalid, which never quotes a value.
[[nodiscard]] result<s3_config> parse_s3_config(const std::string& text);

/// Error: config_invalid.
[[nodiscard]] result<std::unique_ptr<backup::target>> open_s3_target(target_options options);

} // namespace burrow
