// What replicas of a shard tell each other of themselves with their answers: clocks, free disk, and a state hash now
// and then, so that states that have parted are found.
#pragma once

#include "cluster/replica/context.hpp"

#include <deque>
#include <map>

namespace burrow {

class peer_reports {
 public:
  explicit peer_reports(replica_context& with)
      : in_(with) {}

  /// After each applied entry.
  void note_state();
  void tell_own(bool disk_is_low);
  /// Error: corrupt, if two others agree against this replica's state.
  [[nodiscard]] result<void> heard(const raft::reported& r);
  /// Whether a majority of the voters has said so.
  [[nodiscard]] bool most_are_low() const;

  void forget() { reports_.clear(); }
  void forget_states() { noted_.clear(); }

 private:
  struct noted_state {
    log_index index;
    hash128 hash;
  };
  [[nodiscard]] result<void> compare(const raft::reported& r);

  replica_context& in_;
  std::deque<noted_state> noted_; ///< the last few that replicas compare
  std::map<replica_id, raft::report> reports_;
};

} // namespace burrow
