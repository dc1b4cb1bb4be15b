// Body reads that wait at a replica for their log entries. A follower can be a moment behind the leader's response,
// for example when one entry inserts a message and claims it for a long poll.
#pragma once

#include "cluster/replica/effect.hpp"

#include <optional>
#include <vector>

namespace burrow {

class body_read_queue {
 public:
  /// The requester turns to the leader much sooner. A late result still tells it that this replica has caught up.
  static constexpr duration wait_max{2'000};

  /// Adds a bodies_effect to `effects` for each read that it refuses.
  explicit body_read_queue(std::vector<replica_effect>& effects)
      : effects_(effects) {}

  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  /// Refuses it with `busy` if too many are waiting.
  void add(duration now, body_read what);
  /// Removes the reads that name no entry beyond `persisted`. It does not matter whether those entries are committed:
  /// a follower learns that only after the leader has responded, and the requester checks each body's hash.
  [[nodiscard]] std::vector<body_read> take_ready(log_index persisted);
  /// Refuses the reads that have waited for wait_max.
  void expire(duration now);
  void refuse_all() { expire(duration::max()); }
  [[nodiscard]] std::optional<duration> wake() const;

 private:
  struct waiting_read {
    body_read what;
    log_index needs;
    duration expires;
  };
  std::vector<replica_effect>& effects_;
  std::vector<waiting_read> waiting_; ///< oldest first
};

} // namespace burrow
