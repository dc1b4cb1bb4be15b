// The node's own figures, beside those of the actors and of the gateway: handles kept by reference.
#pragma once

#include "cluster/base/time.hpp"

#include <cstdint>
#include <memory>

namespace prometheus {
class Registry;
class Counter;
class Gauge;
} // namespace prometheus

namespace burrow {

/// Sets burrow_node_starting, the one metric that exists before the node's other parts do.
void mark_starting(prometheus::Registry& registry, bool starting);
/// burrow_join_foreign_nodes, which is set before node_metrics exists.
prometheus::Gauge& foreign_nodes_gauge(prometheus::Registry& registry);
prometheus::Gauge& auth_stale_gauge(prometheus::Registry& registry);
prometheus::Gauge& backup_failing_gauge(prometheus::Registry& registry);

class node_metrics {
 public:
  /// Created once the node has stopped waiting, so it also clears burrow_node_starting.
  explicit node_metrics(const std::shared_ptr<prometheus::Registry>& registry);

  /// The last good backup.
  void backup_known(std::int64_t unix_seconds, std::uint64_t bytes, double seconds);
  void backup_ended(bool good, bool cancelled);
  /// As last_set_aside() says.
  void store_set_aside(instant when);
  void layout_repaired();
  void messages_restored(std::uint64_t count);

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  prometheus::Gauge *last_, *last_success_, *bytes_, *seconds_, *set_aside_;
  prometheus::Counter *done_, *failed_, *cancelled_, *layout_repairs_, *restored_;
};

} // namespace burrow
