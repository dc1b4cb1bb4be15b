// What the leader of a shard proposes by itself: clock entries, the steps of redrives, and moves to other shards.
#pragma once

#include "test/sim/partitions/shard_server.hpp"

namespace burrow::partition_sim {

class mover {
 public:
  mover(context& world, shard_servers& shards)
      : world_(world)
      , shards_(shards) {}

  void tick();

 private:
  void step_task(shard_leader& source, const queue::pending_work::due_task& task);
  void send_leaving(shard_leader& source, shard_id to);
  void settle(shard_leader& source, shard_id to, const queue::arrive& sent, const queue::arrive_reply& reply);

  context& world_;
  shard_servers& shards_;
};

} // namespace burrow::partition_sim
