// Purges by age that run in this node's memory, and end with the node (README.md).
#pragma once

#include "actors/common/shell.hpp"
#include "node/admin/common/job_runner.hpp"
#include "node/admin/common/shard_client.hpp"

#include <nlohmann/json.hpp>

#include <deque>
#include <mutex>

namespace burrow {

class purge_tasks {
 public:
  static constexpr std::size_t running_max = 20, kept_max = 50;

  purge_tasks(job_runner& jobs, const shard_client& shards, clock_source clock)
      : jobs_(jobs)
      , shards_(shards)
      , clock_(std::move(clock)) {}
  purge_tasks(const purge_tasks&) = delete;
  purge_tasks& operator=(const purge_tasks&) = delete;

  /// The task as JSON. Errors: busy; task_running, if the queue has one.
  [[nodiscard]] result<nlohmann::ordered_json> begin(const queue_partitions& partitions, duration older_than);
  /// Error: task_not_found. One that has ended stays as it is.
  [[nodiscard]] result<nlohmann::ordered_json> cancel(const std::string& name);
  /// Newest first.
  [[nodiscard]] nlohmann::ordered_json shown();

 private:
  struct task {
    std::string name;
    duration older_than{0};      ///< 0: all that is there now
    queue_partitions partitions; ///< at the start; those that are added later hold only newer messages
    instant cut, began, ended;   ///< what was put before `cut` goes
    std::string state = "running";
    std::uint64_t removed = 0, skipped = 0; ///< skipped: changed or gone meanwhile
    std::shared_ptr<job> worker;
  };
  struct removal {
    std::uint64_t removed = 0, skipped = 0;
    bool failed = false;
  };
  void carry_out(job& self, task& one);
  /// Returns the state in which it leaves the task.
  [[nodiscard]] std::string purge_partition(job& self, task& one, std::size_t partition);
  [[nodiscard]] removal remove(const queue_partitions& from, std::size_t partition,
                               const std::vector<queue::message>& which) const;
  [[nodiscard]] removal remove_without_receipt(const queue_partitions& from, std::size_t partition,
                                               std::vector<place> which) const;
  [[nodiscard]] static nlohmann::ordered_json json_of(const task& one);

  job_runner& jobs_;
  const shard_client& shards_;
  clock_source clock_;
  std::mutex mutex_; ///< guards the tasks
  std::deque<std::shared_ptr<task>> all_;
  std::uint64_t last_number_ = 0;
};

} // namespace burrow
