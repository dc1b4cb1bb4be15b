// A member that may have missed a revocation refuses every key (cluster/identity/README.md). It is then not ready, so
// that a load balancer sends its clients to other nodes. Liveness does not change, because a restart would not help.
#pragma once

#include "actors/identity/identity_store.hpp"
#include "node/base/settings/settings.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace prometheus {
class Gauge;
class Registry;
} // namespace prometheus

namespace burrow {

/// Thread-safe.
class key_readiness {
 public:
  /// `registry` must outlive it.
  key_readiness(const settings& with, std::shared_ptr<const identity_store> identities, prometheus::Registry& registry);

  /// The node begins to serve. Until then it refuses no key, however long it waits for its cluster.
  void start();
  /// Updates the metric and the log, and returns why the node is not ready, if it refuses keys.
  [[nodiscard]] std::optional<std::string> review(duration now);

 private:
  const bool needs_keys_;
  const std::uint64_t stale_after_s_;
  const std::shared_ptr<const identity_store> identities_;
  prometheus::Gauge& gauge_;
  std::mutex mutex_;
  bool is_serving_ = false, has_warned_ = false;
  std::optional<duration> refusing_since_;
};

} // namespace burrow
