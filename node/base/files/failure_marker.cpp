#include "node/base/files/failure_marker.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace burrow {
namespace {

std::string failure_marker_path;

bool create_empty_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (file >= 0) ::close(file);
  return file >= 0;
}

} // namespace

result<void> use_failure_marker(const std::string& path) {
  if (path.empty()) return {};
  if (::access(path.c_str(), F_OK) == 0)
    return error{errc::sync_failed,
                 fmt::format("{} exists: this node stopped because its disk failed or was full. Check the disk, then "
                             "delete that file; in Kubernetes, delete the pod",
                             path)};
  // The trial has another name, so that a crash here leaves no marker.
  const auto trial = path + ".new";
  if (!create_empty_file(trial))
    return error{errc::config_invalid,
                 fmt::format("disk.failure_marker: cannot create {}: {}", path, std::strerror(errno))};
  ::unlink(trial.c_str());
  failure_marker_path = path;
  return {};
}

void create_failure_marker() {
  if (!failure_marker_path.empty() && !create_empty_file(failure_marker_path))
    spdlog::error("cannot create {}: {}", failure_marker_path, std::strerror(errno));
}

} // namespace burrow
