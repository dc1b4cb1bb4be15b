// Supplies the health routes with their results. A thread of its own watches the log writer, so that a hung disk is
// reported even if it has blocked the actors. The rules are in membership/disk_health.hpp and placement/safety.hpp.
#pragma once

#include "actors/common/disk_activity.hpp"
#include "actors/gateway/server/gateway_actor.hpp"
#include "actors/membership/placement_actor.hpp"
#include "node/base/settings/settings.hpp"

#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

namespace burrow {

class rocks_store;

/// Thread-safe.
class node_health {
 public:
  using disk_listener = std::function<void(membership::disk_condition)>;
  using cluster_source = std::function<std::optional<cluster_groups>()>;

  node_health(const settings& with, node_id self, std::shared_ptr<const rocks_store> store);
  ~node_health() { stop(); }
  node_health(const node_health&) = delete;
  node_health& operator=(const node_health&) = delete;

  [[nodiscard]] const std::shared_ptr<disk_activity>& disk() const { return disk_; }
  /// Starts to watch the disk. `announce` is called with each new condition, and may be null.
  void watch_disk(disk_listener announce);
  /// From now on the gateway's readiness is kept current. `cluster` is null for a single node. Both are used until
  /// stop() returns.
  void serve(gateway& to, cluster_source cluster);
  /// The reasons other than a hung disk.
  void set_not_ready(std::vector<std::string> reasons);
  /// For gateway_options::check_health.
  void check(health_check kind, health_receiver done);
  /// Fails the checks that wait, and all later ones.
  void stop();

 private:
  struct pending_check {
    health_check kind;
    health_receiver done;
  };
  void run_disk_watch(const disk_listener& announce);
  void run_checks();
  [[nodiscard]] std::vector<std::string> evaluate(health_check kind, const std::optional<cluster_groups>& seen);
  [[nodiscard]] std::vector<std::string> not_ready() const; ///< needs the mutex

  const std::string directory_;
  const std::uint64_t disk_timeout_s_;
  const node_id self_;
  const std::shared_ptr<const rocks_store> store_;
  const std::shared_ptr<disk_activity> disk_ = std::make_shared<disk_activity>();
  std::mutex mutex_;
  std::condition_variable wake_;
  gateway* gateway_ = nullptr;
  cluster_source cluster_;
  std::vector<std::string> reasons_{"it is starting"};
  std::vector<pending_check> pending_;
  bool stopping_ = false;
  std::thread disk_thread_, check_thread_;
};

} // namespace burrow
