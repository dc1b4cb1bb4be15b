// The credentials for requests to S3, and the signatures that they produce.
#pragma once

#include "node/offline/targets/s3_connection.hpp"

#include <chrono>

namespace burrow {

struct temporary_credentials {
  aws_credentials value;
  std::chrono::seconds lifetime{};
};

/// Calls AssumeRoleWithWebIdentity. It reads the token's file each time, because Kubernetes replaces it.
/// Error: io_failed.
[[nodiscard]] result<temporary_credentials> assume_role(s3_connection& connection, const web_identity& identity);

struct s3_address {
  std::string scheme, host, path;
  std::string query; ///< encoded, and sorted by name
};

/// Sets the URL, and signs all headers with Signature Version 4. libcurl 7.88 cannot do this, because it sorts a header
/// after another one that extends its name, such as those of server-side encryption.
void sign_request(s3_request& request, const s3_address& to, const std::string& region,
                  const aws_credentials& credentials);

} // namespace burrow
