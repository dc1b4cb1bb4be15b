// Slows a node down before it reaches its memory limit. Each buffer has a limit of its own, but they are not all full
// at once, and some memory (copies in transit, table indexes, fragmentation) has none. So the total is measured.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>

namespace burrow {

/// The process's resident memory that the kernel cannot reclaim; 0 if unknown.
[[nodiscard]] std::uint64_t anonymous_memory_bytes();

/// Any thread.
class memory_guard {
 public:
  using clock = std::chrono::steady_clock;

  explicit memory_guard(std::uint64_t limit_bytes, std::function<std::uint64_t()> measure = anonymous_memory_bytes);

  /// Memory is short above 65 % of the limit, or from 50 % if that would leave less than 128 MiB. The rest is for work
  /// that was already admitted, and for the kernel's socket buffers.
  [[nodiscard]] bool check_short(clock::time_point now = clock::now());
  /// How long a large read may wait: 100 ms once another 5 % of the limit is used, and 1 s after 10 %. The long delay
  /// ends after 3 s: by then the cause may be a backlog, which only takes can drain, and they share the readers.
  [[nodiscard]] clock::duration read_delay(clock::time_point now);
  /// Blocks for that long, or until enough memory is free.
  void wait_for_room();

 private:
  /// Measures at most once per 5 ms, and never waits for another thread's measurement.
  [[nodiscard]] std::uint64_t used_bytes(clock::time_point now);

  const std::uint64_t short_bytes_, full_bytes_, critical_bytes_;
  const std::function<std::uint64_t()> measure_;
  std::atomic<std::uint64_t> used_bytes_{0};
  std::atomic<clock::time_point> critical_since_{clock::time_point{}};
  std::mutex mutex_; ///< guards what follows
  clock::time_point measured_at_, released_at_;
};

} // namespace burrow
