// The world of partitioned queues: clients, dispatchers with the real router, and shards with the real queue machine.
// One thread, virtual time, one seed. While faults happen, it checks safety; after they end, progress too.
//
// It has no Raft, replicas or stores. A partition is an ordinary queue to those, the replicas world checks them, and
// all that a router sees of them is a changing leader and unknown outcomes (shard_leader.hpp). Without them a seed has
// time for up to eight shards and for several changes of layout.
#pragma once

#include "test/sim/partitions/context.hpp"

namespace burrow::partition_sim {

struct run_result {
  std::string wrong; ///< empty: nothing was found
  std::uint64_t steps = 0, trace = 0;
  case_counts cases;
};

[[nodiscard]] run_result run(const plan& drawn);

} // namespace burrow::partition_sim
