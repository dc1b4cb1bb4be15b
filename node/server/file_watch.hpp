// Keeps a node from confirming writes to files that another program has deleted. It runs on the log writer's thread,
// between a sync and its confirmation, and with the probe of an idle disk.
#pragma once

#include "actors/common/disk_activity.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"

#include <chrono>

namespace burrow {

class file_watch {
 public:
  file_watch(std::string directory, std::shared_ptr<rocks_store> store, std::shared_ptr<disk_activity> disk);

  /// Looks at the files a few times per second at most. Blocks for as long as the directory is missing: a node that
  /// exited instead would be restarted, and would then serve from an empty one.
  void check();

 private:
  void await_directory();

  const std::string directory_;
  const std::shared_ptr<rocks_store> store_;
  const std::shared_ptr<disk_activity> disk_;
  std::chrono::steady_clock::time_point next_check_{};
};

} // namespace burrow
