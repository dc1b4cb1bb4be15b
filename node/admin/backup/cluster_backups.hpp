// Cluster backups and tenant restores on a running node: starts them on request and on schedule, and shows their
// status. cluster/backup/README.md explains how they work.
#pragma once

#include "actors/identity/identity_changes.hpp"
#include "node/admin/backup/backup_registry.hpp"
#include "node/admin/backup/checkpoint_server.hpp"
#include "node/admin/backup/directory_identity.hpp"
#include "node/admin/common/other_nodes.hpp"
#include "node/admin/tasks/backup_task.hpp"
#include "node/base/settings/settings.hpp"
#include "node/offline/targets/open_target.hpp"

namespace burrow {

class leased_job;
namespace backup {
struct tenant_restore_counts;
struct tenant_restore_options;
} // namespace backup

struct cluster_backup_options {
  settings values;
  codec::node_record identity;
  std::shared_ptr<rocks_store> store;
  const shard_client& shards;
  metadata_reach metadata;
  caf::actor supervisor;
  std::shared_ptr<audit_log> audit;
  std::shared_ptr<node_metrics> metrics;
  std::shared_ptr<prometheus::Registry> registry;
  identity_changes tenants;
};

struct backup_request {
  std::string target;
  bool partial = false, full = false;
  std::string who, request_id;
  bool is_scheduled = false;
};

struct tenant_restore_request {
  std::string target, id; ///< an empty id means the latest backup
  tenant_id tenant, as;
  bool restarts_ttl = false;
  std::string who, request_id;
  bool accepts_loss = false;
  std::string queue{}, as_queue{}; ///< empty for the whole tenant
  bool is_dry_run = false, starts_over = false;
};

/// Thread-safe.
class cluster_backups {
 public:
  /// `history` remembers the last successful backup of either kind.
  cluster_backups(job_runner& jobs, caf::actor_system& system, const other_nodes& others, backup_task& history,
                  cluster_backup_options options);
  cluster_backups(const cluster_backups&) = delete;
  cluster_backups& operator=(const cluster_backups&) = delete;

  /// Errors: busy, config_invalid (the target), unavailable (shard 0), io_failed.
  [[nodiscard]] result<void> start_backup(const backup_request& request);
  /// Errors: as above.
  [[nodiscard]] result<void> start_restore(const tenant_restore_request& request);
  /// Cancels the running job, on whichever node. Error: unavailable.
  [[nodiscard]] result<void> cancel(const std::string& who, const std::string& request_id);
  /// The latest job of the cluster, unless it began before `since`. Null if there is none.
  [[nodiscard]] nlohmann::ordered_json status(instant since);
  /// What went wrong with the cluster's latest backup to `backup.to`, as this node last read it. Empty if nothing did.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] bool is_running() const { return running() != nullptr; }
  [[nodiscard]] bool is_configured_target(const std::string& target) const;
  [[nodiscard]] std::string reply_to(const codec::checkpoint_query& query);
  /// For when another node has finished a backup.
  void wake_watcher();

 private:
  using json = nlohmann::ordered_json;
  /// Returns the fields that complete the status.
  using job_body = std::function<result<json>(leased_job&, backup::target&)>;

  // cluster_backups.cpp: starting, watching, the schedule
  result<void> start(audit_event event, json status, job_body body);
  result<void> check_target(const std::string& target, bool writes) const;
  void conclude(leased_job& work, audit_event event, const result<json>& outcome);
  [[nodiscard]] target_options target_at(const std::string& location) const;
  void record_problem(const std::string& text);
  void show_problem(std::string text);
  void watch(job& thread);
  duration watch_once();
  duration follow_schedule(backup_registry::values& values, const node_status& own);
  result<backup_registry::values> read_registry();
  [[nodiscard]] std::shared_ptr<leased_job> running() const;

  // backup_jobs.cpp: what the jobs do
  result<json> run_backup(leased_job& work, backup::target& to, const backup_request& request);
  result<hash128> begin_series(leased_job& work, backup::target& to, const backup_request& request,
                               backup_registry::values& values);
  void record_success(leased_job& work, const json& last, bool is_scheduled_target);
  result<json> run_restore(leased_job& work, backup::target& from, const tenant_restore_request& request);
  result<json> restore_from(leased_job& work, backup::target& from, const tenant_restore_request& request);
  /// Returns a warning if ARNs from before the restore will fail.
  std::string restore_account_numbers(backup::target& from, const backup::manifest& manifest,
                                      const tenant_restore_request& request, std::uint64_t current_number) const;
  result<void> check_account_is_empty(const tenant_id& account) const;
  result<backup::tenant_restore_counts> stage_and_restore(leased_job& work, backup::target& from,
                                                          const backup::manifest& manifest,
                                                          const backup::tenant_restore_options& options);
  /// The number of the account's tenant, or 0 if it has none. Errors: unavailable, also while it is being deleted.
  result<std::uint64_t> tenant_in_service(const tenant_id& account) const;
  void remove_staging() const;
  [[nodiscard]] std::string staging_directory() const { return o_.values.data + "/restore-staging"; }

  job_runner& jobs_;
  caf::actor_system& system_;
  const other_nodes& others_;
  backup_task& history_;
  const cluster_backup_options o_;
  backup_registry registry_;
  checkpoint_server checkpoints_;
  std::mutex starting_;
  mutable std::mutex mutex_;
  std::shared_ptr<leased_job> latest_; ///< of this process; guarded by mutex_, like the next one
  bool running_ = false;
  std::string problem_; ///< guarded by mutex_
  prometheus::Gauge& failing_;
  // Only the watcher uses these.
  job::clock::time_point registry_read_ = job::clock::now();
  instant schedule_failed_;
  std::shared_ptr<job> watcher_;
};

} // namespace burrow
