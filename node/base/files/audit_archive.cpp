#include "node/base/files/audit_archive.hpp"

#include "cluster/base/time_format.hpp"
#include "node/base/files/durable_file.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>

namespace burrow {
namespace {

/// The names sort by time.
std::string archived_audit_name(std::chrono::system_clock::time_point time) {
  const auto microseconds = time.time_since_epoch() / std::chrono::microseconds{1};
  auto name = format_time(instant{microseconds / 1000}, time_format::basic);
  return name.insert(name.find('Z'), fmt::format(".{:06}", microseconds % 1'000'000)) + ".log";
}

bool is_archived_audit_name(std::string name) {
  std::ranges::replace_if(
      name, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return name == "00000000T000000.000000Z.log";
}

/// The name of a file that logrotate has renamed, with a number or a date; empty if there is none.
std::string find_renamed_audit_file(const std::string& directory) {
  const std::string base = audit_file;
  std::error_code cause;
  for (std::filesystem::directory_iterator entry(directory, cause), end; !cause && entry != end;
       entry.increment(cause)) {
    auto name = entry->path().filename().string();
    if (name.starts_with(base) && name.find_first_of("0123456789") == base.size() + 1) return name;
  }
  return {};
}

} // namespace

std::vector<std::string> archived_audit_files(const std::string& directory) {
  std::vector<std::string> paths;
  std::error_code cause;
  for (std::filesystem::directory_iterator entry(directory + '/' + audit_archive_directory, cause), end;
       !cause && entry != end; entry.increment(cause))
    if (is_archived_audit_name(entry->path().filename().string())) paths.push_back(entry->path().string());
  std::ranges::sort(paths, std::greater{});
  return paths;
}

std::uint64_t audit_log_bytes(const std::string& directory) {
  auto paths = archived_audit_files(directory);
  paths.push_back(directory + '/' + audit_file);
  std::uint64_t total = 0;
  for (const auto& path : paths) {
    std::error_code cause;
    if (const auto size = std::filesystem::file_size(path, cause); !cause) total += size;
  }
  return total;
}

result<void> rotate_audit_log(const std::string& directory, const audit_rotation& limits) {
  const auto path = directory + '/' + audit_file, archive = directory + '/' + audit_archive_directory;
  std::error_code cause;
  // A link sends the log to a place that the operator manages.
  if (limits.file_bytes == 0 || std::filesystem::is_symlink(path, cause)) return {};
  if (const auto size = std::filesystem::file_size(path, cause); cause || size < limits.file_bytes) return {};
  if (const auto renamed = find_renamed_audit_file(directory); !renamed.empty())
    return error{errc::config_invalid,
                 fmt::format("{} is not rotated, because {} shows that another program does that; set log.audit_size "
                             "= 0, or move that program's files out of the directory",
                             path, renamed)};
  const auto now = std::chrono::system_clock::now();
  const auto target = archive + '/' + archived_audit_name(now);
  std::filesystem::create_directory(archive, directory, cause); // with the permissions of the data directory
  if (!cause) std::filesystem::rename(path, target, cause);
  if (cause) return error{errc::io_failed, fmt::format("cannot move {} into {}: {}", path, archive, cause.message())};
  spdlog::info("audit log: rotated to {}", target);
  if (auto synced = sync_directory(archive); !synced || limits.keep.count() == 0) return synced;
  const auto oldest_kept = archived_audit_name(now - limits.keep);
  for (const auto& file : archived_audit_files(directory)) {
    const auto name = std::filesystem::path(file).filename().string();
    if (name >= oldest_kept) continue;
    if (auto removed = remove_file(archive, name); !removed) return removed;
    spdlog::info("audit log: deleted {}, which is older than log.audit_keep", file);
  }
  return {};
}

} // namespace burrow
