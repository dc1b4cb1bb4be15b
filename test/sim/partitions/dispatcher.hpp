// One life of a node's dispatcher: the real router, driven as cluster/routing/README.md prescribes. It can crash
// between any two of the router's effects.
#pragma once

#include "test/sim/partitions/forwarder.hpp"

namespace burrow::partition_sim {

class dispatcher {
 public:
  using request_number = partitioning::request_number;

  dispatcher(context& world, checkers& checks, shard_servers& shards, node_id node);

  [[nodiscard]] bool is_up() const { return is_up_; }
  [[nodiscard]] bool is_idle() const { return requests_.empty(); }
  void learn_leader(shard_id shard) { forwarder_.learn_leader(shard); }

  /// `done` is called exactly once: with unknown_outcome after a crash, and with timed_out after withdraw().
  request_number start(operation what, responder done);
  /// The client has left.
  void withdraw(request_number number);

 private:
  struct request {
    partitioning::operation_ptr what;
    responder done;
    instant held_until;
    bool is_direct = false; ///< on its way to the home, without the router
  };

  void on_direct_result(request_number number, partitioning::result_ptr outcome);
  void complete_part(partitioning::part_number part, partitioning::result_ptr outcome);
  void run_effects();
  void carry_out(const partitioning::effect& effect);
  void finish(request_number number, const partitioning::result_ptr& outcome);
  void undo_claims(const operation& take, const operation_result& outcome);
  void crash();

  context& world_;
  checkers& checks_;
  forwarder forwarder_;
  partitioning::router router_;
  bool is_up_ = true;
  std::map<request_number, request> requests_;
  request_number last_request_ = 0;
  std::map<partitioning::part_number, forwarder::call_number> parts_;
  std::set<instant> timers_;
  std::set<hash128> undelivered_; ///< messages that parts have taken, and that no request has returned yet
};

} // namespace burrow::partition_sim
