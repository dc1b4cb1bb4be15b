// Limits the size of audit.log. A full file moves into the directory audit-archive, under the time of that move.
// Nothing outside that directory is ever deleted, so the files that logrotate has renamed are safe.
#pragma once

#include "cluster/base/result.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace burrow {

inline constexpr const char* audit_file = "audit.log";
inline constexpr const char* audit_archive_directory = "audit-archive";

struct audit_rotation {
  std::uint64_t file_bytes = 0; ///< 0: never rotate
  std::chrono::seconds keep{0}; ///< from the rotation of a file; 0: never delete
};

/// If the log in the data directory is full, archives it and deletes the archived files that are too old.
/// Errors: io_failed; config_invalid, if logrotate manages the log, because its retention may be longer.
[[nodiscard]] result<void> rotate_audit_log(const std::string& directory, const audit_rotation& limits);
/// The paths of the archived files, newest first.
[[nodiscard]] std::vector<std::string> archived_audit_files(const std::string& directory);
/// The size of the log and its archive, as far as they can be read.
[[nodiscard]] std::uint64_t audit_log_bytes(const std::string& directory);

} // namespace burrow
