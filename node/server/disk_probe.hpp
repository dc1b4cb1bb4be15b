// Tests whether the disk of the data directory completes writes, with a file that has no name and so leaves no trace.
#pragma once

#include <string>

namespace burrow {

class disk_probe {
 public:
  explicit disk_probe(std::string directory);
  ~disk_probe();
  disk_probe(const disk_probe&) = delete;
  disk_probe& operator=(const disk_probe&) = delete;

  /// Blocks for as long as the disk does. False only if the disk reports a fault or has become read-only: a lack of
  /// space or of file descriptors says nothing about its health.
  [[nodiscard]] bool write_and_sync();

 private:
  const std::string directory_;
  int file_ = -1;
};

} // namespace burrow
