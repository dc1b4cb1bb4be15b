// A running node's use of memory and disk: when inserts must pause, and a thread that frees the space of erased bodies.
#pragma once

#include "cluster/replica/admission/insert_allowance.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"
#include "node/base/resources/file_guard.hpp"
#include "node/base/resources/memory_guard.hpp"
#include "node/base/resources/resource_metrics.hpp"
#include "node/base/resources/sizing.hpp"

#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

namespace burrow {

class node_resources {
 public:
  /// Logs the sizes.
  node_resources(const settings& with, std::uint64_t shards, std::shared_ptr<rocks_store> store,
                 std::shared_ptr<prometheus::Registry> registry);
  ~node_resources();
  node_resources(const node_resources&) = delete;
  node_resources& operator=(const node_resources&) = delete;

  [[nodiscard]] const node_sizing& sizes() const { return sizes_; }
  /// Only the log writer calls this.
  [[nodiscard]] insert_pressure check_pressure();
  /// The free space below which inserts are refused. Any thread.
  [[nodiscard]] std::uint64_t disk_reserve() const;
  void wait_for_memory() { memory_.wait_for_room(); }
  /// Call this before the metrics are served.
  void refresh_metrics();
  /// Cancels a running compaction and stops the thread. Call this before the store is closed.
  void stop();

 private:
  void reclaim_periodically();

  const settings settings_;
  const node_sizing sizes_;
  const std::shared_ptr<rocks_store> store_;
  memory_guard memory_;
  file_guard files_;
  resource_metrics metrics_;
  memory_guard::clock::time_point stall_warned_at_, exhaustion_warned_at_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::atomic<bool> stopping_{false};
  std::thread thread_;
};

} // namespace burrow
