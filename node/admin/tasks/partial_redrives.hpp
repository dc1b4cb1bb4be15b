// Redrives of a part of a queue (actors/gateway/api/partial_redrive.hpp): picks its messages out and has the queue move
// them by their ids, in steps that are tasks of the queue itself. A step waits until the queue has no other task. Such
// a redrive is this node's and ends with it; what it moved stays moved. Every node can be asked about it.
//
// Every redrive out of a partitioned queue runs here too, one partition after the other.
#pragma once

#include "actors/common/shell.hpp"
#include "actors/gateway/api/partial_redrive.hpp"
#include "cluster/codec/admin_query.hpp"
#include "cluster/placement/route.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/tasks/redrive_source.hpp"

#include <nlohmann/json.hpp>

#include <deque>
#include <mutex>
#include <set>

namespace burrow {

class partial_redrives {
 public:
  static constexpr std::size_t running_max = 64, running_of_account_max = 8, kept_max = 500, shown_max = 50;
  /// What the other nodes answer to a question.
  using questioner = std::function<std::vector<std::string>(const codec::admin_query& query)>;

  partial_redrives(job_runner& jobs, caf::actor_system& system, shard_reach shards, placement::routing routing,
                   clock_source clock, node_id self, questioner others);
  partial_redrives(const partial_redrives&) = delete;
  partial_redrives& operator=(const partial_redrives&) = delete;

  /// Begins one, or only counts; shows or ends it. Blocks; any thread.
  [[nodiscard]] operation_result carry_out(const operation& what, partial_redrive& part);
  /// This node's reply to a redrives_query or a cancel_redrive_query, as JSON.
  [[nodiscard]] std::string reply_to(const codec::admin_query& query);

 private:
  struct task;
  using task_ptr = std::shared_ptr<task>;
  [[nodiscard]] std::optional<queue::task_id> running_task(const queue_ref& queue);
  [[nodiscard]] queue::task_reply begin(const queue_ref& queue, const queue::redrive& order, partial_redrive& part);
  [[nodiscard]] std::optional<queue::task_reply> repeated(const queue_ref& queue, const queue::redrive& order);
  [[nodiscard]] queue::task_id next_id(instant now);
  /// Those of a queue or the one that is named, of this node and of the others.
  [[nodiscard]] nlohmann::ordered_json ask_all_nodes(const codec::admin_query& query);

  /// The job of one source queue. It advances that queue's redrives, oldest first, and returns when none is left.
  void run(job& self, const queue_ref& queue);
  /// Returns the redrives that the queue's job still has to advance. If there are none, unregisters the job.
  [[nodiscard]] std::vector<task_ptr> next_round(const queue_ref& queue);
  void advance(task& one);
  /// Whether the step under way has ended.
  [[nodiscard]] bool follow_step(task& one);
  void pick(task& one);
  void begin_step(task& one);
  void note(task& one, queue::task_state state);
  void put_off(task& one);

  job_runner& jobs_;
  caf::actor_system& system_;
  shard_reach shards_;
  placement::routing routing_;
  clock_source clock_;
  const node_id self_;
  const questioner others_;
  std::mutex mutex_;         ///< guards the fields below, and the tasks' `shown` and `steps`
  std::deque<task_ptr> all_; ///< newest first
  std::uint64_t last_id_ = 0;
  std::set<queue_ref> queues_with_job_;
};

} // namespace burrow
