#include "actors/common/whole_file.hpp"

#include "cluster/base/limits.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace burrow {
namespace {

constexpr std::size_t piece = 64 * limits::kib;

} // namespace

result<std::string> read_to_end(int file) {
  std::string out;
  for (std::size_t size = 0;;) {
    out.resize(size + piece);
    const auto got = ::read(file, out.data() + size, piece);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return error{errc::io_failed, std::strerror(errno)};
    size += static_cast<std::size_t>(got);
    if (got == 0) {
      out.resize(size);
      return out;
    }
  }
}

result<void> check_is_file(const std::string& path) {
  struct stat found {};
  if (::stat(path.c_str(), &found) != 0 || S_ISREG(found.st_mode) || S_ISDIR(found.st_mode)) return {};
  return error{errc::io_failed, "a pipe, socket or device, not a regular file"};
}

result<std::string> read_whole_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return error{errc::io_failed, std::strerror(errno)};
  auto out = read_to_end(file);
  const int why = errno;
  ::close(file);
  errno = why;
  return out;
}

} // namespace burrow
