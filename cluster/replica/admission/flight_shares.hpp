// Divides a tenant's limit on a node among its shards (flight_limit.hpp). The limit per shard alone would let a tenant
// with 64 busy shards put 16 times as much in front of the others as one with four. An equal part per shard would slow
// down a tenant with one busy queue. So the parts follow the backlogs. Pure.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"

#include <cstddef>
#include <map>
#include <unordered_map>

namespace burrow {

/// A tenant's commands on one shard that are not on this node's disk yet, divided by its weight.
struct shard_backlog {
  shard_id shard;
  std::size_t commands = 0;
};

class flight_shares {
 public:
  /// A tenant gets this many times the limit of one shard on the whole node.
  static constexpr std::size_t full_shares = 4;
  /// A backlog that is not reported again is forgotten after one to two times this. So replicas need not report that
  /// they are idle, or have stopped.
  static constexpr duration backlog_kept{100};

  /// Records the backlog, and returns the shard's part: from 1 to `per_shard`. It is never 0, because only the shard's
  /// own writes wake its waiting commands. Amortized O(log shards).
  [[nodiscard]] std::size_t share(const tenant_id& tenant, shard_backlog backlog, std::size_t per_shard, duration now);

 private:
  struct shard_demand {
    std::size_t commands = 0;
    duration at{0};
  };
  struct tenant_demand {
    std::map<shard_id, shard_demand> shards;
    std::size_t total = 0;
  };
  void forget_old(duration now);

  std::unordered_map<tenant_id, tenant_demand> tenants_;
  duration swept_at_{0};
};

} // namespace burrow
