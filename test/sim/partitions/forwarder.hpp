// Carries the operations of one dispatcher to the leaders of their shards, in place of forwarding and the network. It
// gives commands their retry ids and resends them. Links keep their order, but stall and break.
#pragma once

#include "test/sim/partitions/shard_server.hpp"

namespace burrow::partition_sim {

class forwarder final : public partitioning::cluster_view {
 public:
  using call_number = std::uint64_t;

  forwarder(context& world, shard_servers& shards, node_id self);

  [[nodiscard]] partitioning::leader_location leader_of(shard_id shard) const override;
  /// Looks up who leads the shard now. Until the next call, the forwarder believes that.
  void learn_leader(shard_id shard) { leaders_[shard] = shards_.at(shard).leader().node(); }

  /// Sends `what` to the shard that it names. `done` is called once, and never from within this function.
  call_number send(operation what, responder done);
  /// Ends a read at once. A command goes on, so that its claims can be undone.
  void withdraw(call_number number);
  /// The node has crashed. What it has sent may still arrive.
  void stop();

 private:
  struct call {
    operation what;
    responder done;
    instant held_until;
    instant sent_at{}, trouble_ends{};
    bool is_unsure = false; ///< an earlier attempt may have taken effect, or may still do so
  };

  void attempt(call_number number);
  void transmit(node_id to, const operation& what, instant arrival, responder respond);
  /// When a message that is sent now arrives. `link` is the arrival of the previous one in that direction.
  [[nodiscard]] instant next_arrival(node_id peer, instant& link);
  void on_result(call_number number, partitioning::result_ptr outcome);
  [[nodiscard]] bool try_again(call_number number, call& c);
  void finish(call_number number, partitioning::result_ptr outcome);

  context& world_;
  shard_servers& shards_;
  node_id self_;
  std::uint64_t gateway_; ///< 0 on a single node, which has no retry ids
  std::map<shard_id, node_id> leaders_;
  std::map<call_number, call> calls_;
  call_number last_call_ = 0;
  std::set<call_number> open_retries_;
  std::map<node_id, instant> outgoing_, incoming_;
};

} // namespace burrow::partition_sim
