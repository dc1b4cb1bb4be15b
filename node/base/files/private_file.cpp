#include "node/base/files/private_file.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace burrow {

result<void> write_private_file(const std::string& path, std::string_view text, ::mode_t mode) {
  const auto failed = [&](const char* what) {
    return error{errc::io_failed, fmt::format("cannot {} {}: {}", what, path, std::strerror(errno))};
  };
  const auto draft = path + ".new";
  (void)::unlink(draft.c_str());
  const int file = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, mode);
  if (file < 0) return failed("make");
  (void)::fchmod(file, mode); // undoes the umask for public certificates; if it fails, the file stays private
  bool good = true;
  while (good && !text.empty()) {
    const auto wrote = ::write(file, text.data(), text.size());
    if (wrote > 0)
      text.remove_prefix(static_cast<std::size_t>(wrote));
    else
      good = wrote < 0 && errno == EINTR;
  }
  good = good && ::fsync(file) == 0;
  const auto why = failed("write");
  ::close(file);
  if (!good) return why;
  if (std::rename(draft.c_str(), path.c_str()) != 0) return failed("replace");
  return {};
}

} // namespace burrow
