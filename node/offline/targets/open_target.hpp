// The targets of cluster backups (cluster/backup/target.hpp): a directory, or a bucket of an S3-compatible server.
#pragma once

#include "cluster/backup/target.hpp"

#include <functional>
#include <memory>

namespace burrow {

struct target_options {
  std::string location;      ///< a directory, or s3://BUCKET/PREFIX
  std::string s3_config{};   ///< the file with the server's address and credentials (s3_config.hpp)
  std::uint64_t reserve = 0; ///< bytes that must stay free in a directory's file system
  /// Called before each operation on a directory, and repeatedly during a request to S3. Returning false aborts it.
  std::function<bool()> keep_going = [] { return true; };
  std::string key_file{}; ///< the keys that encrypt and decrypt objects
  /// Called when a request to S3 has failed for the first time, and will be retried.
  std::function<void(const std::string& reason)> on_retry = [](const std::string&) {};
  /// Called repeatedly between two attempts. Returning false gives up.
  std::function<bool()> keep_retrying = [] { return true; };
};

[[nodiscard]] inline bool is_s3(std::string_view location) {
  return location.starts_with("s3://") || location.starts_with("S3://");
}
/// Whether it starts like `gs://`. Such a location is never a path.
[[nodiscard]] bool looks_like_url(std::string_view location);
/// Whether prepare_directory_target() has been called for this directory, or cluster backups were copied there.
[[nodiscard]] bool is_directory_target(const std::string& directory);
/// Creates the directory, unless it is a target already. Error: config_invalid, also if it holds other files.
[[nodiscard]] result<void> prepare_directory_target(const std::string& directory);

/// Sends no request. Error: config_invalid.
[[nodiscard]] result<std::unique_ptr<backup::target>> open_target(target_options options);

} // namespace burrow
