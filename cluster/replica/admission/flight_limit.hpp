// How many commands of a shard a tenant may have on their way to the disk while another tenant uses the node, too. Who
// comes with one message waits for the batch that is being written and for its own: beside a flood both are as long as
// the flood makes them, on whichever shard it is. What waits for other nodes only does not count: it is in nobody's way
// here. Alone on the node, a tenant has no such limit. With more than four busy shards it is lower (flight_shares.hpp).
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"
#include "cluster/replica/admission/flight_shares.hpp"

#include <chrono>
#include <cstddef>
#include <optional>

namespace burrow {

/// Shared by the replicas of a node.
class flight_limit {
 public:
  virtual ~flight_limit() = default;
  /// `tenant` is here now. Nothing: it is alone.
  [[nodiscard]] virtual std::optional<std::size_t> of(const tenant_id& tenant, shard_backlog backlog, duration now) = 0;
  /// The log writer has made one more batch durable.
  virtual void synced(std::chrono::microseconds took) = 0;
};

/// The rule, for one thread. Fewer than these cost a flood more than they give others (test/bench/README.md). On a slow
/// disk more fit into the time that everybody waits for it, and so they do with eight or more cores.
class flight_rule final : public flight_limit {
 public:
  static constexpr std::size_t shipped = 24;
  explicit flight_rule(std::size_t least = shipped, std::size_t cores = 1)
      : least_(least)
      , cores_(cores) {}

  [[nodiscard]] std::optional<std::size_t> of(const tenant_id& tenant, shard_backlog backlog, duration now) override;
  void synced(std::chrono::microseconds took) override;

 private:
  struct visit {
    tenant_id tenant; ///< empty: none yet
    duration at{0};
  };
  const std::size_t least_, cores_;
  visit last_, other_;                ///< the two tenants that were here last
  std::chrono::microseconds sync_{0}; ///< of late
  flight_shares shares_;
};

} // namespace burrow
