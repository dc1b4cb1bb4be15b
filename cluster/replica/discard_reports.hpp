// The lines that a leader logs about discarded messages (cluster/queue/records/README.md).
#pragma once

#include "cluster/queue/machine.hpp"

#include <map>
#include <optional>
#include <vector>

namespace burrow {

/// Limits the log lines of one shard. In each window, the first discard of a queue is reported at once, and the later
/// ones together at the end of the window.
class discard_log {
 public:
  static constexpr duration window = std::chrono::minutes(1);
  /// Further queues share one line. Expected discards get only half of these, so that they cannot hide the others.
  static constexpr std::size_t named_queues_max = 20;

  /// Returns the line that is due now, if any. Times are steady.
  [[nodiscard]] std::optional<queue::messages_discarded> add(duration now, const queue::discard_change& change);
  /// When to call end_window().
  [[nodiscard]] std::optional<duration> window_end() const { return window_end_; }
  [[nodiscard]] std::vector<queue::messages_discarded> end_window();

 private:
  std::optional<duration> window_end_;
  std::map<queue_ref, queue::discard_counts> unreported_;
  queue::discard_counts of_other_queues_;
};

} // namespace burrow
