// What the handlers of /admin/v1 work with: the parts of the running node, and the services that only they use.
#pragma once

#include "actors/gateway/server/gateway_actor.hpp"
#include "actors/gateway/api/problem.hpp"
#include "actors/identity/identity_changes.hpp"
#include "actors/identity/rate_keeper.hpp"
#include "actors/membership/placement_actor.hpp"
#include "actors/membership/status_server.hpp"
#include "cluster/queue/types/settings.hpp"
#include "node/admin/backup/cluster_backups.hpp"
#include "node/admin/common/actor_shards.hpp"
#include "node/admin/doctor/doctor.hpp"
#include "node/admin/doctor/recent_counters.hpp"
#include "node/admin/metrics/scrape.hpp"
#include "node/admin/identity/identity_events.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/node_history.hpp"
#include "node/admin/common/other_nodes.hpp"
#include "node/admin/tasks/layout_repair.hpp"
#include "node/admin/queues/queue_api.hpp"
#include "node/admin/identity/sign_outs.hpp"
#include "node/admin/tasks/tenant_removal.hpp"
#include "node/admin/tasks/upgrade_task.hpp"
#include "node/base/files/data_directory.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <set>

namespace burrow {

struct admin_facts {
  loaded_settings with;
  codec::node_record identity;
  std::shared_ptr<rocks_store> store;
  std::chrono::steady_clock::time_point started;
  std::shared_ptr<prometheus::Registry> registry;
  std::shared_ptr<accepted_loss> loss;
  std::shared_ptr<audit_log> audit;
  std::shared_ptr<node_metrics> metrics;
  placement::node_entry self;
  std::shared_ptr<const cluster_version> version; ///< current, unlike identity.format
  metadata_reach metadata;
  std::optional<cluster_handles> cluster; ///< a single node has none
  std::shared_ptr<identity_store> identities{};
  std::shared_ptr<keyless_accounts> keyless{};
  std::shared_ptr<recent_takers> takers{};
  std::shared_ptr<recent_refusals> refusals{};
  std::shared_ptr<ended_sessions> signed_out{};
  std::shared_ptr<rate_keeper> rates{};                      ///< null: accounts have none
  std::shared_ptr<const keystone::authenticator> keystone{}; ///< null: auth does not include keystone
  std::shared_ptr<burrow::oidc::authenticator> oidc{};       ///< null: auth does not include oidc
  bool (*has_deny_policy)(const queue::settings&) = nullptr;
  nlohmann::ordered_json (*describe_queue_access)(const nlohmann::ordered_json& endpoints, const queue_ref&,
                                                  const std::optional<queue::settings>&) = nullptr;

  [[nodiscard]] caf::actor identity_spreader() const { return cluster ? cluster->identity_spreader : caf::actor{}; }
};

/// Shared by all request threads. The services are thread-safe.
struct admin_context {
  /// Well above what backups and the permanent jobs can reach under their own limits.
  static constexpr std::size_t jobs_max = 128;

  /// Creates the services and starts their jobs.
  admin_context(caf::actor_system& actors, caf::actor node_supervisor, const shard_client& node_shards,
                admin_facts node_facts);
  ~admin_context();
  /// Stops the jobs and destroys the services. No handler may run during or after this call.
  void stop();

  /// The cluster as this node sees it; a single node is a cluster of one. Nothing if the actors do not respond.
  [[nodiscard]] std::optional<cluster_groups> cluster() const;
  [[nodiscard]] quota_lookup quotas() const;

  caf::actor_system& system;
  caf::actor supervisor;
  const shard_client& shards;
  admin_facts facts;
  std::shared_ptr<account_traffic> traffic = std::make_shared<account_traffic>(facts.with.values.metrics_accounts);
  struct url_table {
    std::mutex mutex;
    std::map<std::string, std::string> by_dialect; ///< the first listener of each
  } client_urls;
  std::unique_ptr<backup_task> backup;
  std::unique_ptr<cluster_backups> backups;
  instant single_backup_began; ///< only the operators' thread uses it
  std::unique_ptr<tenant_removal> removal;
  std::unique_ptr<layout_repair> layouts;
  std::unique_ptr<queue_api> queues;
  std::unique_ptr<other_nodes> others;
  std::unique_ptr<node_history> history;
  std::unique_ptr<sign_outs> sessions;
  std::unique_ptr<metrics_scrape> scrape; ///< still usable after stop()
  recent_counters trouble;                ///< samples of trouble_counters()
  std::unique_ptr<upgrade_task> upgrade;
  std::shared_ptr<identity_events> key_events = std::make_shared<identity_events>();
  // The previous sample of /admin/v1/status. Only the operators' thread uses these.
  std::uint64_t last_commands = 0;
  std::chrono::steady_clock::time_point last_asked;
  job_runner jobs{jobs_max}; ///< last, so that it stops before the services are destroyed
};

/// The counters of /admin/v1/load that need no query to an actor. Any thread.
[[nodiscard]] nlohmann::ordered_json counters_of(const admin_facts& of);
/// This node's part of /admin/v1/load. Any thread.
[[nodiscard]] nlohmann::ordered_json own_load(const admin_context& admin);
/// The counters whose growth the doctor warns about, by name. Any thread.
[[nodiscard]] recent_counters::values trouble_counters(const admin_facts& of);
/// This node's part of /admin/v1/doctor; nothing if the actors do not respond. Any thread.
[[nodiscard]] std::optional<std::vector<finding>> own_findings(const admin_context& admin);

} // namespace burrow
