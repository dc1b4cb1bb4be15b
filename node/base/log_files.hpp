// A node logs to standard output and standard error. If they are redirected to files, log rotation renames the files
// and sends SIGHUP; the node then opens the original paths again.
#pragma once

#include "cluster/base/result.hpp"

#include <string>
#include <vector>

namespace burrow {

class log_files {
 public:
  /// Notes the paths of the streams that are regular files.
  log_files();

  /// Opens or creates each path that no longer names its stream's file. On error, that stream keeps its file.
  [[nodiscard]] result<void> reopen() const;

 private:
  struct stream {
    int descriptor = -1;
    std::string path;
  };
  std::vector<stream> streams_;
};

} // namespace burrow
