// Reads the queues of the shards that this node leads, for /metrics. Unlike queue_survey it ignores the rest of the
// cluster and keeps only a bounded number of queues, and it does not read a shard again that has not changed.
#pragma once

#include "actors/common/node_messages.hpp"
#include "actors/common/shell.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/metrics/queue_figures.hpp"

namespace burrow {

class shard_client;

/// Not thread-safe.
class queue_sampler {
 public:
  queue_sampler(const shard_client& shards, series_limits most, clock_source clock)
      : shards_(shards)
      , most_(most)
      , clock_(std::move(clock)) {}

  /// Blocks. Leaves out the shards that do not respond.
  [[nodiscard]] queue_sample take(const node_status& own, const job& self);

 private:
  struct cached_shard {
    shard_figures figures;
    std::uint64_t commands_applied = 0; ///< before it was listed
    duration listed_at{0};
  };

  [[nodiscard]] bool is_current(const shard_status& shard, duration now) const;
  /// Lists the shards in `into`, and erases those that fail.
  void list(queue_sample& into, const job& self) const;
  void read_details(const std::vector<queue_figures*>& queues) const;

  const shard_client& shards_;
  const series_limits most_;
  const clock_source clock_;
  std::map<shard_id, cached_shard> cache_;
};

} // namespace burrow
