// What the log writer is doing, for threads that must know it while the writer is blocked.
#pragma once

#include "cluster/base/time.hpp"
#include "cluster/membership/disk_health.hpp"

#include <atomic>
#include <cstdint>

namespace burrow {

struct disk_activity {
  // Written by the log writer.
  std::atomic<std::uint64_t> steps{0}; ///< odd during an operation
  std::atomic<std::uint64_t> syncs{0};
  std::atomic<duration> sync_time{duration{0}}; ///< of the last one
  std::atomic<bool> probe_failed{false}, low{false}, full{false};
  std::atomic<bool> is_directory_missing{false};
  /// Set by the node: the log writer must not wait for the directory any longer.
  std::atomic<bool> is_stopping{false};
  /// Written by the thread that runs the disk_monitor.
  std::atomic<membership::disk_condition> condition{membership::disk_condition::ok};

  /// During a flush, one operation waits for the syncs of many files. Each of the store's `file_syncs` shows that the
  /// disk works, so the operation then counts as a new one.
  [[nodiscard]] membership::disk_sample sample(std::uint64_t file_syncs) const {
    // In this order, the syncs never include the one that the operation is waiting for.
    membership::disk_sample out{std::nullopt, syncs, probe_failed || is_directory_missing, low, full};
    if (const std::uint64_t step = steps; step % 2 == 1) out.operation = step + file_syncs;
    return out;
  }
  [[nodiscard]] bool is_hung() const { return condition == membership::disk_condition::hung; }
};

/// Marks an operation that may wait for the disk, for as long as it exists.
class disk_operation {
 public:
  explicit disk_operation(disk_activity& activity)
      : activity_(activity) {
    ++activity_.steps;
  }
  ~disk_operation() { ++activity_.steps; }
  disk_operation(const disk_operation&) = delete;
  disk_operation& operator=(const disk_operation&) = delete;

 private:
  disk_activity& activity_;
};

} // namespace burrow
