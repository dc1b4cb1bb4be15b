// One life of a node's dispatcher. It stands in for the actor around the real dispatching::dispatcher, and can crash
// between any two of its effects.
#pragma once

#include "cluster/routing/dispatch/dispatcher.hpp"
#include "test/sim/partitions/links.hpp"

namespace burrow::partition_sim {

class dispatcher final : private partitioning::cluster_view, private dispatching::environment {
 public:
  using request_number = dispatching::request_number;

  dispatcher(context& world, checkers& checks, shard_servers& shards, node_id node);

  [[nodiscard]] bool accepts_requests() const { return is_up_ && stops_at_ == no_instant; }
  [[nodiscard]] bool is_idle() const { return requests_.empty(); }
  /// Looks up who leads the shard now. Until the next call, the dispatcher believes that.
  void learn_leader(shard_id shard) { leaders_[shard] = shards_.at(shard).leader().node(); }

  /// `done` is called exactly once: with unknown_outcome after a crash, and with timed_out after withdraw().
  request_number start(operation what, responder done);
  /// The client has left.
  void withdraw(request_number number);
  /// Drains, and exits when its requests and undos have finished.
  void stop();

 private:
  struct request {
    responder done;
    std::shared_ptr<client_presence> client;
    bool has_left = false;
  };
  struct sent_operation {
    node_id to;
    shard_id shard;
    std::shared_ptr<client_presence> client;
  };

  [[nodiscard]] partitioning::leader_location leader_of(shard_id shard) const override;
  [[nodiscard]] dispatching::queue_entry& entry_of(const operation& op) override;
  [[nodiscard]] node_id known_leader(shard_id shard) const override;
  [[nodiscard]] bool holds_replica(shard_id) const override { return true; }
  [[nodiscard]] node_id another_holder(shard_id shard, node_id avoided, std::size_t attempt) const override;
  [[nodiscard]] std::uint32_t by_ref_above(const operation&, shard_id, node_id) const override { return 0; }
  void note_result(shard_id) override {}

  /// The core, with the current time.
  dispatching::dispatcher& core();
  void run_effects();
  void carry_out(const dispatching::effect& effect);
  void send(request_number number, node_id to, shard_id shard, const operation& op);
  void on_result(request_number number, node_id from, shard_id shard, partitioning::result_ptr outcome);
  void finish(request_number number, const partitioning::result_ptr& outcome);
  void end_wait(request_number number);
  void exit_if_drained();
  void crash();
  void exit();

  context& world_;
  checkers& checks_;
  shard_servers& shards_;
  node_id self_;
  links links_;
  dispatching::dispatcher core_;
  bool is_up_ = true;
  instant stops_at_; ///< from then on, it no longer waits for its undos
  std::map<shard_id, node_id> leaders_;
  std::map<shard_id, dispatching::queue_entry> entries_; ///< one server stands for all queue actors of a shard
  std::map<request_number, request> requests_;
  std::map<request_number, sent_operation> in_flight_;
  std::set<instant> timers_;
  /// The messages that were taken for a client, and that are neither returned to it nor being undone.
  std::map<hash128, std::pair<shard_id, claim_id>> undelivered_;
};

} // namespace burrow::partition_sim
