// What a leader reports about discarded messages besides the stored counts: lines for the log, and the counts
// themselves while the machine version in force does not store them (cluster/queue/records/README.md).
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

/// The counts of one leadership, before version_discards.
class unstored_discards {
 public:
  static constexpr std::size_t queues_max = 10'000; ///< further ones are only logged

  void apply(const queue::discard_change& change);
  void clear() { counts_.clear(); }
  [[nodiscard]] bool contains(const queue_ref& queue) const { return counts_.contains(queue); }
  /// Completes the result of a query as if the counts were stored.
  void add_to(const queue::query& query, queue::answer& result) const;

 private:
  void add_to(const queue::list_queues& query, queue::queues_answer& page) const;
  void add_to(const queue::list_tenants& query, queue::tenants_answer& page) const;

  std::map<queue_ref, queue::discard_counts> counts_;
};

struct discard_reports {
  discard_log log;
  unstored_discards unstored;
};

} // namespace burrow
