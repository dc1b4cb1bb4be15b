// A backup or tenant restore that this node coordinates: its lease, its status, its rate limit, and its access to the
// shards and to the other nodes. The status is stored with each renewal of the lease, so any node can show it.
#pragma once

#include "cluster/backup/cluster_access.hpp"
#include "node/admin/backup/backup_registry.hpp"
#include "node/admin/backup/checkpoint_server.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/other_nodes.hpp"

#include <nlohmann/json.hpp>

#include <atomic>

namespace burrow {

struct leased_job_parts {
  const shard_client& shards;
  const backup_registry& registry;
  const other_nodes& others;
  checkpoint_server& checkpoints;
  node_id self;
  std::uint64_t bytes_per_s = 0; ///< 0 = no limit
};

/// status() and cancel() may be called from any thread; everything else only from one at a time.
class leased_job final : public backup::restore_access {
 public:
  /// `status` has the fields of the API's Backup that do not change.
  leased_job(leased_job_parts parts, nlohmann::ordered_json status);

  /// Errors: busy, unavailable.
  [[nodiscard]] result<void> acquire();
  /// Call this first in the job's thread.
  void run_in(job& thread) { thread_ = &thread; }
  /// Renews the lease if that is due. Returns false once the lease is lost or the node is stopping.
  [[nodiscard]] bool keep_lease();
  /// Stores the final status, which `fields` complete, and releases the lease.
  void finish(const nlohmann::ordered_json& fields);

  /// The replies of the other nodes that respond.
  [[nodiscard]] std::map<node_id, std::string> ask_other_nodes(const codec::admin_query& query) const;

  void cancel() { cancelled_ = true; }
  [[nodiscard]] bool is_cancelled() const { return cancelled_; }
  [[nodiscard]] nlohmann::ordered_json status() const;
  [[nodiscard]] instant began() const { return lease_.began; }
  /// Called with each report(). An error stops the job.
  std::function<result<void>()> guard;

  std::vector<result<queue::reply>> propose(std::vector<backup::shard_command> commands) override;
  result<queue::answer> read(shard_id shard, const queue::query& query) override;
  backup::holders checkpoint(std::uint64_t cut_id, const backup::barriers& reached) override;
  result<scan_page> scan(node_id node, std::uint64_t cut_id, family where, const std::string& from,
                         const std::string& to) override;
  void drop_checkpoints(std::uint64_t cut_id) override;
  result<void> pause(duration length) override;
  result<void> report(const backup::job_progress& progress) override;
  result<void> confirm_lease() override;
  instant now() override;

 private:
  result<void> store_lease();
  result<void> check_running();
  result<void> wait_until(job::clock::time_point deadline);
  std::map<node_id, std::string> ask_every_node(const codec::checkpoint_query& query);

  const leased_job_parts parts_;
  const job::clock::time_point started_ = job::clock::now();
  job::clock::time_point renewed_ = started_, tried_ = started_, paced_ = started_;
  job* thread_ = nullptr;
  backup::lease lease_;
  bool lost_ = false;
  std::uint64_t transferred_ = 0;
  std::atomic<bool> cancelled_ = false;
  mutable std::mutex mutex_;
  nlohmann::ordered_json status_; ///< guarded by mutex_
};

} // namespace burrow
