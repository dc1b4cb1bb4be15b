// The node's share of ~redrive and ~tasks (actors/gateway/api/partial_redrive.hpp). It runs dry runs, and adds a plan
// to redrives that need one. The task itself is stored and run by the queue's shards.
#pragma once

#include "actors/common/cluster_version.hpp"
#include "node/admin/legacy_tasks/partial_redrives.hpp"

namespace burrow {

class redrive_requests {
 public:
  redrive_requests(const shard_client& shards, std::shared_ptr<const cluster_version> version,
                   std::unique_ptr<partial_redrives> legacy);

  /// Blocks; any thread.
  [[nodiscard]] operation_result carry_out(const operation& request, partial_redrive& part);
  /// Replies to another node's query about the redrives in this node's memory.
  [[nodiscard]] std::string reply_to(const codec::admin_query& query) { return legacy_->reply_to(query); }

 private:
  [[nodiscard]] bool is_finalized() const;
  [[nodiscard]] queue::task_reply prepare(const operation& request, partial_redrive& part);
  [[nodiscard]] errc dry_run(const task_source& source, const queue::redrive& request, partial_redrive& part);
  [[nodiscard]] std::vector<queue::task_view> with_legacy_tasks(const queue_ref& name,
                                                                std::vector<queue::task_view> stored);

  const shard_client& shards_;
  const std::shared_ptr<const cluster_version> version_;
  const std::unique_ptr<partial_redrives> legacy_;
  const bool started_finalized_;
};

} // namespace burrow
