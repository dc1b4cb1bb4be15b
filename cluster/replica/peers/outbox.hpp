// Messages to the other replicas: what promises something waits for the disk. With an entry go its bodies; one that is
// not in memory is read first, by a reader, and only what the store has not got is said to be gone.
#pragma once

#include "cluster/replica/context.hpp"
#include "cluster/replica/log/writes.hpp"

#include <deque>
#include <vector>

namespace burrow {

class peer_outbox {
 public:
  peer_outbox(replica_context& with, const log_writes& writes)
      : in_(with)
      , writes_(writes) {}

  void send(raft::peer_message m);
  /// It leaves when all is on disk that the core has written so far, this turn included.
  void defer(raft::peer_message m) { of_turn_.push_back(std::move(m)); }
  /// The batch of this turn has left.
  void end_turn();
  /// A ticket was told.
  void send_written();
  /// Errors: of the store.
  [[nodiscard]] result<void> loaded(send_load load, std::vector<loaded_item> values);
  void drop_all();
  /// The steady time of the last request for votes, not counting pre-votes.
  [[nodiscard]] duration votes_requested_at() const { return votes_requested_at_; }

 private:
  struct deferred {
    persist_ticket until;
    std::vector<raft::peer_message> messages;
  };
  replica_context& in_;
  const log_writes& writes_;
  std::vector<raft::peer_message> of_turn_;
  std::deque<deferred> deferred_;
  duration votes_requested_at_{0};
};

} // namespace burrow
