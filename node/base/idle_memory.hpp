// What a node does for its memory when nothing is going on: memtables to disk. On a thread of its own, since that may
// take a while and nobody may wait for it.
#pragma once

#include "cluster/storage/rocks/rocks_store.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

namespace burrow {

class idle_memory {
public:
  explicit idle_memory(std::shared_ptr<rocks_store> store);
  ~idle_memory();
  idle_memory(const idle_memory&) = delete;
  idle_memory& operator=(const idle_memory&) = delete;

  /// The node fell idle. Any thread; returns at once.
  void idle();
  /// Ends the thread; the store is not touched afterwards.
  void stop();

private:
  void run();
  std::shared_ptr<rocks_store> store_;
  std::mutex mutex_;
  std::condition_variable wake_;
  bool due_ = false, stopping_ = false;
  std::thread thread_;
};

} // namespace burrow
