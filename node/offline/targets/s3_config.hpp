// The address, credentials and options of an S3-compatible server. They come from Burrow's own file, then from the
// environment, then from the profile in the files of the AWS CLI. There is no default server, and an instance metadata
// service is never asked.
#pragma once

#include "cluster/base/result.hpp"
#include "cluster/base/time.hpp"

#include <string>

namespace burrow {

struct aws_credentials {
  std::string access_key_id, secret_access_key, session_token;
};

/// A role to assume with a token, such as that of a Kubernetes service account.
struct web_identity {
  std::string token_file, role_arn, session_name, sts_endpoint_url;
};

struct s3_config {
  std::string scheme, host, base_path; ///< such as `https://`, `s3.example.org:9000`, and an empty path
  std::string region, ca_bundle, server_side_encryption, sse_kms_key_id;
  bool is_virtual_hosted = false;
  duration retry_for{};
  aws_credentials credentials; ///< empty if `identity` is used
  web_identity identity;
};

/// `path` is Burrow's own file, and may be empty. Error: config_invalid, which never quotes a value.
[[nodiscard]] result<s3_config> load_s3_config(const std::string& path, const std::string& bucket);

} // namespace burrow
