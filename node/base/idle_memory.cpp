#include "node/base/idle_memory.hpp"

#include <spdlog/spdlog.h>

namespace burrow {

idle_memory::idle_memory(std::shared_ptr<rocks_store> store)
    : store_(std::move(store))
    , thread_([this] { run(); }) {}

idle_memory::~idle_memory() { stop(); }

void idle_memory::idle() {
  {
    const std::lock_guard lock(mutex_);
    due_ = true;
  }
  wake_.notify_one();
}

void idle_memory::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void idle_memory::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return due_ || stopping_; });
    if (stopping_) return;
    due_ = false;
    lock.unlock();
    if (auto flushed = store_->flush_idle(); !flushed) spdlog::warn("idle flush failed: {}", flushed.error().context);
    lock.lock();
  }
}

} // namespace burrow
