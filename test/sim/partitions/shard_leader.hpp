// The leadership of one shard, in place of Raft and the replica. Proposals commit in order, after a delay. When the
// leader changes, some of the open ones commit and the others are lost, and none of their senders learns which.
#pragma once

#include "test/sim/partitions/checkers/checkers.hpp"
#include "test/sim/partitions/shard_log.hpp"

#include <deque>
#include <functional>

namespace burrow::partition_sim {

class shard_leader {
 public:
  struct proposal {
    queue::command command;
    std::vector<shared_bytes> bodies{};
    /// Called once, without a reply if the outcome is unknown. May be empty.
    std::function<void(std::optional<queue::reply> reply, bool repeated)> done{};
  };

  shard_leader(context& world, checkers& checks, shard_id id, node_id first);

  /// 0 during an election.
  [[nodiscard]] node_id node() const { return node_; }
  [[nodiscard]] shard_log& log() { return log_; }
  [[nodiscard]] bool has_open_proposals() const { return !open_.empty(); }

  /// Requires a leader.
  void propose(proposal what);
  void depose();
  void elect(node_id successor) { node_ = successor; }

  std::function<void()> after_entry;

 private:
  /// Applies the oldest open proposal.
  void commit(bool is_answered);

  context& world_;
  checkers& checks_;
  shard_log log_;
  node_id node_;
  std::uint64_t term_ = 1;
  std::deque<proposal> open_;
  instant last_commit_;
};

} // namespace burrow::partition_sim
