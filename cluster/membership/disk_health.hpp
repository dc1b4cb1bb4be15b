// When a node that is alive counts as sick. Each node judges its own disk, and announces the result in its facts.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace burrow::membership {

/// From best to worst. Sent between nodes: never renumber.
enum class disk_condition : std::uint8_t {
  ok = 0,
  low = 1,  ///< below disk.low: as a leader it rejects inserts
  full = 2, ///< below disk.stop: as a leader it rejects all writes
  hung = 3, ///< writes do not complete
};

/// Whether a majority may rely on a replica on this disk.
[[nodiscard]] constexpr bool can_write(disk_condition disk) { return disk < disk_condition::full; }

[[nodiscard]] constexpr std::string_view to_string(disk_condition disk) {
  switch (disk) {
  case disk_condition::ok: return "ok";
  case disk_condition::low: return "low";
  case disk_condition::full: return "full";
  case disk_condition::hung: break;
  }
  return "hung";
}

/// The state of the log writer at one moment.
struct disk_sample {
  std::optional<std::uint64_t> operation; ///< identifies the one in progress
  std::uint64_t syncs = 0;                ///< completed so far
  bool probe_failed = false;              ///< and no sync has succeeded since
  bool low = false, full = false;
};

/// Takes a sample at regular intervals. It counts samples instead of reading a clock, so a pause of the whole process
/// is not mistaken for a hung disk.
class disk_monitor {
 public:
  explicit disk_monitor(std::uint64_t timeout_intervals)
      : timeout_intervals_(timeout_intervals) {}

  /// A hung disk has recovered when a sync that began after the slow operation has completed. Otherwise a disk on
  /// which every sync is too slow would look healthy between them.
  [[nodiscard]] disk_condition observe(const disk_sample& sample) {
    intervals_ = sample.operation && sample.operation == operation_ ? intervals_ + 1 : 0;
    operation_ = sample.operation;
    if (intervals_ >= timeout_intervals_) recovered_at_syncs_ = sample.syncs + 2;
    if (sample.syncs < recovered_at_syncs_ || sample.probe_failed) return disk_condition::hung;
    if (sample.full) return disk_condition::full;
    return sample.low ? disk_condition::low : disk_condition::ok;
  }

 private:
  std::uint64_t timeout_intervals_;
  std::optional<std::uint64_t> operation_;
  std::uint64_t intervals_ = 0; ///< that `operation_` has lasted
  std::uint64_t recovered_at_syncs_ = 0;
};

} // namespace burrow::membership
