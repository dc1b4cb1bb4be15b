// The follower's side of a snapshot transfer: chunks go, unsynced, into the next generation, checked as they come; then
// the replica switches to it with one synced batch (switch.cpp). Until that batch it is what it was, and what a crash
// leaves of the new generation is garbage that the next start sweeps (cluster/README.md rule 15).
#pragma once

#include "cluster/replica/context.hpp"
#include "cluster/replica/state/state_sums.hpp"
#include "cluster/replica/log/writes.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <string>

namespace burrow {

class snapshot_receiver {
 public:
  snapshot_receiver(replica_context& with, log_writes& writes)
      : in_(with)
      , writes_(writes) {}

  void start(raft::install_offer offer);
  void received(const raft::member& from, pull_chunk m);
  /// What came of it is deleted; the core may take the next offer, or campaign.
  void give_up();
  /// Without a word: nothing is written any more.
  void drop() { pull_.reset(); }
  /// Once a turn. True: everything has come and is written.
  [[nodiscard]] bool go_on();

  [[nodiscard]] bool is_active() const { return pull_ != nullptr; }
  [[nodiscard]] const raft::install_offer& offer() const { return pull_->offer; }
  /// Whether what has come is the state that was offered.
  [[nodiscard]] bool is_whole() const;
  struct received_state {
    generation into;
    codec::applied_record applied;
    std::uint64_t life; ///< as the state knows it
  };
  /// Tells the sender that nothing more is wanted.
  [[nodiscard]] received_state finish();

  /// The batch of this turn leaves. True if it carries a chunk; then written() is to be told.
  [[nodiscard]] bool end_batch();
  void written();
  /// When the next chunk is to be asked for.
  [[nodiscard]] std::optional<duration> wake() const;

 private:
  struct pull_state {
    raft::install_offer offer;
    std::uint64_t life = 1;
    generation into;
    family where = family::queue;
    std::string from;
    state_sums sums;
    std::optional<codec::applied_record> applied;
    bool asked = false, complete = false, gaps = false;
    std::optional<std::size_t> in_batch;                   ///< bytes of the chunks in this turn's batch
    std::deque<std::size_t> writing;                       ///< likewise for each earlier batch that is not written yet
    std::deque<std::pair<duration, std::size_t>> arrivals; ///< time and bytes of the latest chunks
    duration heard{0}, asked_at{0};
    std::chrono::microseconds ask_from{0}; ///< enforces the rate limit
  };
  void note_arrival(std::size_t bytes);
  [[nodiscard]] bool is_writing() const { return pull_->in_batch || !pull_->writing.empty(); }
  [[nodiscard]] std::size_t free_window() const;
  [[nodiscard]] bool has_room() const { return !is_writing() || free_window() > 0; }
  void ask();
  void send_done();
  [[nodiscard]] bool take_chunk(pull_chunk& m);
  [[nodiscard]] bool take_body(const std::string& key, std::string&& value);
  [[nodiscard]] bool take_pair(const std::string& key, std::string&& value);

  replica_context& in_;
  log_writes& writes_;
  std::unique_ptr<pull_state> pull_;
};

} // namespace burrow
