#include "node/server/file_watch.hpp"

#include "node/base/node_process.hpp"

#include <spdlog/spdlog.h>

#include <thread>
#include <utility>

namespace burrow {
namespace {

constexpr std::chrono::milliseconds file_check_interval{250};

} // namespace

file_watch::file_watch(std::string directory, std::shared_ptr<rocks_store> store, std::shared_ptr<disk_activity> disk)
    : directory_(std::move(directory))
    , store_(std::move(store))
    , disk_(std::move(disk)) {}

void file_watch::check() {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_check_) return;
  next_check_ = now + file_check_interval;
  if (!store_->is_in_place()) await_directory();
  const auto saved = store_->save_deleted_wals();
  if (!saved) end_process(saved.error());
  if (*saved)
    spdlog::error("store: another program deleted a write-ahead log (*.log) in {}/rocks. Its contents were saved from "
                  "memory. Exclude the data directory from clean-up jobs, because these files hold confirmed messages",
                  directory_);
}

void file_watch::await_directory() {
  disk_->is_directory_missing = true;
  spdlog::error("store: the data in {} was deleted, moved or replaced. This node confirms no writes and is not ready. "
                "Move it back if you can. Otherwise stop the node, and replace it or restore a backup",
                directory_);
  while (!store_->is_in_place()) {
    if (disk_->is_stopping || asked_to_end()) end_process({errc::io_failed, "the data directory is missing"});
    std::this_thread::sleep_for(file_check_interval);
  }
  disk_->is_directory_missing = false;
}

} // namespace burrow
