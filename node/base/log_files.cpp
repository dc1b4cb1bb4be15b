#include "node/base/log_files.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace burrow {
namespace {

bool names_open_file(const std::string& path, int descriptor) {
  struct stat named {};
  struct stat opened {};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(descriptor, &opened) == 0 && S_ISREG(opened.st_mode) &&
         named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

} // namespace

log_files::log_files() {
  for (const int descriptor : {STDOUT_FILENO, STDERR_FILENO}) {
    std::error_code failure;
    auto path = std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", descriptor), failure).string();
    if (!failure && names_open_file(path, descriptor)) streams_.push_back({descriptor, std::move(path)});
  }
}

result<void> log_files::reopen() const {
  result<void> out;
  for (const auto& [descriptor, path] : streams_) {
    if (names_open_file(path, descriptor)) continue;
    const int file = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    if (file < 0 || ::dup2(file, descriptor) < 0)
      out = error{errc::io_failed, fmt::format("cannot reopen {}: {}", path, std::strerror(errno))};
    if (file >= 0) ::close(file);
  }
  return out;
}

} // namespace burrow
