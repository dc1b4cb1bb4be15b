// How many connections may be open: as many as the settings allow, and no more than leave the store and the other nodes
// the files that they need. A store that cannot open its next file ends the node.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>

namespace burrow {

class connection_bound {
 public:
  connection_bound(std::size_t connections_max, std::function<std::size_t()> unopened_files);

  /// All listeners share it; those of administration may go a few beyond.
  [[nodiscard]] std::size_t most(bool admin) const { return most_.load(std::memory_order_relaxed) + (admin ? 16 : 0); }
  /// How many connections beyond the limit may be open for a moment, in case they bring a health probe.
  [[nodiscard]] std::size_t overflow_max() const { return overflow_max_.load(std::memory_order_relaxed); }
  /// Counts what the process has open besides so many connections. Takes about a microsecond a file.
  void measure(std::size_t connections);

 private:
  const std::size_t connections_max_;
  const std::function<std::size_t()> unopened_files_; ///< may be null
  std::atomic<std::size_t> most_, overflow_max_{16};
};

} // namespace burrow
