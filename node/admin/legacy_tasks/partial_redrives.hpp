// Redrives that run in this node's memory (README.md). The node selects the messages, one partition after the other,
// and has the queue move them by their ids, in steps that are tasks of the queue. A step waits until the queue has no
// other task. Every node can be asked about such a redrive.
#pragma once

#include "actors/common/shell.hpp"
#include "actors/gateway/api/partial_redrive.hpp"
#include "cluster/codec/admin_query.hpp"
#include "cluster/placement/route.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/tasks/task_survey.hpp"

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

  partial_redrives(job_runner& jobs, const shard_client& shards, clock_source clock, node_id self, questioner others);
  partial_redrives(const partial_redrives&) = delete;
  partial_redrives& operator=(const partial_redrives&) = delete;

  // These block; any thread.
  /// The reply to an earlier request with the same idempotency key, if there was one.
  [[nodiscard]] std::optional<queue::task_reply> replay(const queue_ref& queue, const queue::redrive& order);
  /// `order` has the plan that was made from the survey.
  [[nodiscard]] queue::task_reply start(const queue_partitions& partitions, const queue::redrive& order,
                                        const task_survey& survey);
  /// Adds the redrives of all nodes to the tasks that the queue has stored, in place of their steps.
  [[nodiscard]] std::vector<queue::task_view> merge(const queue_ref& queue, std::vector<queue::task_view> stored);
  /// For get_task and cancel_task.
  [[nodiscard]] operation_result read_or_cancel(const operation& request);
  /// This node's reply to a redrives_query or a cancel_redrive_query, as JSON.
  [[nodiscard]] std::string reply_to(const codec::admin_query& query);

 private:
  struct task;
  using task_ptr = std::shared_ptr<task>;
  [[nodiscard]] std::optional<queue::task_id> running_task(const queue_ref& queue);
  /// A redrive that no node reports, from its steps. Cancels the running one if asked to.
  [[nodiscard]] result<queue::task_view> find_by_steps(const queue_ref& queue, queue::task_id id, bool cancels);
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
  const shard_client& shards_;
  clock_source clock_;
  const node_id self_;
  const questioner others_;
  std::mutex mutex_;         ///< guards the fields below, and the tasks' `shown` and `steps`
  std::deque<task_ptr> all_; ///< newest first
  std::uint64_t last_id_ = 0;
  std::set<queue_ref> queues_with_job_;
};

} // namespace burrow
