#include "node/server/disk_probe.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

namespace burrow {
namespace {

int open_unnamed_file(const std::string& directory) {
  const int file = ::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (file >= 0 || errno != EOPNOTSUPP) return file;
  const auto path = directory + "/probe.tmp";
  const int named = ::open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
  if (named >= 0) ::unlink(path.c_str());
  return named;
}

} // namespace

disk_probe::disk_probe(std::string directory)
    : directory_(std::move(directory)) {}

disk_probe::~disk_probe() {
  if (file_ >= 0) ::close(file_);
}

bool disk_probe::write_and_sync() {
  static constexpr std::array<char, 4096> block{'x'};
  if (file_ < 0) file_ = open_unnamed_file(directory_);
  if (file_ >= 0 && ::pwrite(file_, block.data(), block.size(), 0) >= 0 && ::fdatasync(file_) == 0) return true;
  const bool is_fault = errno == EIO || errno == EROFS || errno == ESTALE;
  if (file_ >= 0) ::close(std::exchange(file_, -1));
  return !is_fault;
}

} // namespace burrow
