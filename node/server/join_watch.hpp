// Reports nodes of other clusters that are in `join` or call this node, and keeps a freshly restored node on hold.
//
// Every restore creates a cluster of its own. If one backup is restored on several nodes, each would deliver all its
// messages. A restored node therefore serves no client and admits no node until every address in `join` has turned out
// to be an empty node, or has not responded for some time. Of two restored nodes that can reach each other, the later
// one always finds the earlier one, so at most one of them serves. A node that has served once is never put on hold: it
// may have the only copy of new messages.
#pragma once

#include "actors/transport/start.hpp"
#include "node/admin/doctor/cluster_doctor.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>

namespace prometheus {
class Gauge;
} // namespace prometheus

namespace burrow {

/// Thread-safe.
class join_watch {
 public:
  /// How long a restored node waits for an address at which nothing listens, and for one that does not respond.
  static constexpr std::chrono::seconds closed_patience{10}, silent_patience{60};

  join_watch(std::string directory, prometheus::Registry& registry);

  /// Puts the node on hold. Call it before the node can serve.
  void hold();
  /// Takes the results of the transport's probes. Does not block.
  void update(const std::vector<seed_report>& seeds);
  /// A member of another cluster has called. Does not block.
  void note_caller(const std::string& name, const std::string& address);
  /// For a node that has no cluster yet: the members of any cluster that have called since its start.
  [[nodiscard]] std::vector<std::string> callers() const;
  /// Logs the findings, and ends the hold when that is safe. Call it about once per second; it may write to the disk.
  void review();

  [[nodiscard]] bool is_on_hold() const { return is_on_hold_; }
  [[nodiscard]] std::vector<finding> findings() const;

 private:
  using clock = std::chrono::steady_clock;
  /// The caller holds the mutex.
  [[nodiscard]] join_facts facts() const;

  const std::string directory_;
  prometheus::Gauge& foreign_nodes_;
  std::atomic<bool> is_on_hold_{false};

  mutable std::mutex mutex_;
  std::map<std::string, seed_state> states_;         ///< by address, as `join` spells it
  std::map<std::string, clock::time_point> callers_; ///< with the time of the last call
  std::optional<clock::time_point> first_update_;
  std::string logged_; ///< the finding that was logged last
  clock::time_point logged_at_;
};

/// Whether the directory was restored, and no node has served clients from it since.
[[nodiscard]] bool is_freshly_restored(const std::string& directory);
/// Call it before a node serves clients. Error: io_failed.
[[nodiscard]] result<void> forget_restore(const std::string& directory);

/// The finding as one line, for the log and the readiness check.
[[nodiscard]] std::string join_finding_text(const finding& found);

} // namespace burrow
