// The job that reconciles the shards of partitioned queues after a recovery, an accepted loss, a shard repair or the
// restore of a partial backup. cluster/routing/settings/repair_plan.hpp decides what to do.
//
// Each of these losses involves the start of a node. Every node therefore checks all queues when it starts, and repeats
// that until a check finds nothing left to do. Afterwards only the leader of shard 0 checks periodically.
#pragma once

#include "actors/identity/identity_store.hpp"
#include "cluster/placement/route.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/doctor/partition_doctor.hpp"
#include "node/base/node_metrics.hpp"

#include <mutex>

namespace burrow {

class shard_client;

struct layout_repair_options {
  const shard_client& shards;
  std::shared_ptr<identity_store> identities;
  std::shared_ptr<node_metrics> metrics;
};

class layout_repair {
 public:
  layout_repair(job_runner& jobs, layout_repair_options options);

  /// The queues that the latest check could not repair, although their shards responded. Any thread.
  [[nodiscard]] std::vector<unrepaired_queue> unrepaired() const;

 private:
  void run(job& self);

  const layout_repair_options options_;
  mutable std::mutex mutex_;
  std::vector<unrepaired_queue> unrepaired_;
};

} // namespace burrow
