// Finalizes an upgrade, on request or once every node has run the new release for long enough.
//
// The wait is measured by the nodes' uptimes and not by a stored time. The previous release would leave a stored time
// as it is, so a cluster that went back and is upgraded again would be finalized at once.
#pragma once

#include "actors/common/cluster_version.hpp"
#include "cluster/storage/store.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/other_nodes.hpp"
#include "node/admin/common/actor_shards.hpp"
#include "node/admin/common/upgrade_state.hpp"
#include "node/base/files/audit.hpp"

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace burrow {

struct upgrade_options {
  placement::node_entry self;
  caf::actor supervisor;
  std::optional<cluster_handles> cluster;
  std::shared_ptr<const store> data;
  std::shared_ptr<const cluster_version> version;
  std::shared_ptr<audit_log> audit;
  std::chrono::steady_clock::time_point started;
  std::optional<std::uint64_t> finalize_after_s; ///< no value: only on request
};

/// Thread-safe. Every call may block for a few seconds.
class upgrade_task {
 public:
  upgrade_task(job_runner& jobs, caf::actor_system& system, const other_nodes& others, upgrade_options options);

  /// No value if the actors do not respond.
  [[nodiscard]] std::optional<upgrade_report> own_report() const;
  [[nodiscard]] std::optional<upgrade_state> state() const;
  /// Returns when this node has stored the new version; the shards then switch by themselves. Can be repeated.
  /// Errors: invalid_parameter (the state's obstacle), io_failed (the audit log), unknown_outcome.
  [[nodiscard]] result<void> finalize(const upgrade_state& before, const std::string& who,
                                      const std::string& request_id);

 private:
  void finalize_when_due(job& self);
  [[nodiscard]] bool raise_version();
  [[nodiscard]] std::uint64_t uptime_s() const;

  caf::actor_system& system_;
  const other_nodes& others_;
  const upgrade_options o_;
  std::mutex mutex_; ///< one finalize() at a time
};

} // namespace burrow
