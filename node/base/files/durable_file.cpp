#include "node/base/files/durable_file.hpp"

#include "actors/common/whole_file.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <utility>

namespace burrow {
namespace {

error failed(const char* what, const std::string& path, errc code = errc::io_failed) {
  return {code, fmt::format("{} {}: {}", what, path, std::strerror(errno))};
}

/// A large file, such as an object of a backup, goes to the disk in slices. Syncs of the WAL on the same disk then wait
/// for one slice instead of the whole file.
constexpr std::size_t disk_slice_bytes = std::size_t{256} << 10U;

/// Waits until the disk has received what was written so far. A write error is reported only once, so fsync() would
/// miss one that was ignored here. A call that is unsupported or interrupted leaves the work to fsync().
bool send_to_disk(int file) {
  if (::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) == 0) return true;
  return errno == ENOSYS || errno == EOPNOTSUPP || errno == EINVAL || errno == EPERM || errno == EINTR;
}

result<void> write_and_sync(const std::string& path, int flags, std::string_view bytes) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0640);
  if (file < 0) return failed("open", path);
  bool good = true;
  while (good && !bytes.empty()) {
    const auto wrote = ::write(file, bytes.data(), std::min(bytes.size(), disk_slice_bytes));
    if (wrote > 0) bytes.remove_prefix(static_cast<std::size_t>(wrote));
    else good = wrote < 0 && errno == EINTR;
    if (good && !bytes.empty()) good = send_to_disk(file);
  }
  const bool wrote = good;
  good = good && ::fsync(file) == 0;
  const auto why = wrote ? failed("sync", path, errc::sync_failed) : failed("write", path);
  ::close(file);
  if (!good) return why;
  return {};
}

} // namespace

result<std::optional<std::string>> read_file(const std::string& path) {
  auto bytes = read_whole_file(path);
  if (bytes) return std::optional{std::move(*bytes)};
  if (errno == ENOENT) return std::optional<std::string>{};
  return failed("read", path);
}

bool lies_in(const std::string& inner, const std::string& outer) {
  std::error_code wrong;
  const auto in = std::filesystem::weakly_canonical(inner, wrong),
             out = std::filesystem::weakly_canonical(outer, wrong);
  if (out.empty()) return false; // this user cannot reach it by an absolute path, nor anything in it
  return std::mismatch(out.begin(), out.end(), in.begin(), in.end()).first == out.end();
}

/// A name is on disk with the directory, not with the file.
result<void> sync_directory(const std::string& directory) {
  const int at = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (at < 0) return failed("open", directory);
  const bool good = ::fsync(at) == 0;
  const auto why = failed("sync", directory, errc::sync_failed);
  ::close(at);
  if (!good) return why;
  return {};
}

result<void> replace_file(const std::string& directory, const std::string& name, std::string_view bytes) {
  const auto path = directory + '/' + name, next = path + ".new";
  if (auto written = write_and_sync(next, O_TRUNC, bytes); !written) return written;
  if (std::rename(next.c_str(), path.c_str()) != 0) return failed("rename", next);
  return sync_directory(directory);
}

result<void> append_to_file(const std::string& directory, const std::string& name, std::string_view bytes) {
  if (auto written = write_and_sync(directory + '/' + name, O_APPEND, bytes); !written) return written;
  return sync_directory(directory);
}

result<void> remove_file(const std::string& directory, const std::string& name) {
  const auto path = directory + '/' + name;
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return failed("remove", path);
  return sync_directory(directory);
}

} // namespace burrow
