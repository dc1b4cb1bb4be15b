// What a dispatcher needs from its node for partitioned queues.
#pragma once

#include "actors/common/actor_metrics.hpp"
#include "actors/common/cluster_version.hpp"
#include "actors/queue/tenant_budgets.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/routing/forward_limits.hpp"

#include <memory>

namespace burrow {

struct partition_options {
  std::uint16_t partitions_max = limits::partitions_max; ///< `limits.partitions`
  /// Must be those of the node's supervisor, or an account gets its limit of long polls twice.
  std::shared_ptr<tenant_budgets> budgets = std::make_shared<tenant_budgets>();
  std::shared_ptr<actor_metrics> metrics{}; ///< may be null
  /// Per account. Watches are forwarded operations, of which all accounts together have a limited number per peer.
  std::size_t remote_watches_max = limits::forward_flight_max / 2;
  std::shared_ptr<const cluster_version> version{}; ///< for the dialects; null: the latest
};

} // namespace burrow
