// The machine version that this node's data directory is committed to. At queue::version_oldest_served the
// previous release can still open the directory; finalizing an upgrade raises it.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace prometheus {
class Gauge;
class Registry;
} // namespace prometheus

namespace burrow {

/// Any thread may read it. Only the node's supervisor raises it, after the node record is synced.
class cluster_version {
 public:
  /// `format` is that of the node record.
  cluster_version(std::shared_ptr<prometheus::Registry> registry, std::uint32_t format);

  /// At least queue::version_oldest_served.
  [[nodiscard]] std::uint16_t in_force() const { return in_force_.load(); }
  void raise(std::uint32_t format);

 private:
  std::shared_ptr<prometheus::Registry> registry_;
  prometheus::Gauge& version_gauge_;
  prometheus::Gauge& pending_gauge_;
  std::atomic<std::uint16_t> in_force_;
};

} // namespace burrow
