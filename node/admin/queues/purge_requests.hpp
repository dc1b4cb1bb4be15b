// /admin/v1/purge: starts, lists and cancels purges by age, which the queue's shards store and run. Blocks its caller.
#pragma once

#include "node/admin/tasks/task_survey.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

class purge_requests {
 public:
  /// The number of ended purges in a list. It has all running ones besides.
  static constexpr std::size_t ended_listed_max = 50;

  explicit purge_requests(const shard_client& shards)
      : shards_(shards) {}

  struct forecast {
    queue_partitions partitions;
    duration older_than{0};
    task_survey survey{};
    std::uint64_t claimed = 0; ///< of the selected messages
  };
  /// Returns nothing if a shard did not respond.
  [[nodiscard]] std::optional<forecast> survey(const queue_ref& name, duration older_than) const;
  /// The task as JSON. Errors: task_running if the queue has a purge, and those of a shard.
  [[nodiscard]] result<nlohmann::ordered_json> start(const forecast& purge);

  using queue_test = std::function<bool(const queue_ref&)>;
  /// The purges of a queue, of an account (empty queue name) or of all accounts that `visible` accepts, newest first.
  /// Returns the schema Purges. A shard that does not respond is an error only for a single queue.
  [[nodiscard]] result<nlohmann::ordered_json> list(const queue_ref& of, const queue_test& visible);
  /// Searches as list() does. A purge that has ended stays as it is. Errors: task_not_found, and those of a shard.
  [[nodiscard]] result<nlohmann::ordered_json> cancel(const std::string& task, const queue_ref& of,
                                                      const queue_test& visible);

 private:
  [[nodiscard]] std::vector<shard_id> shards_of(const queue_ref& of) const;
  struct stored_purges {
    std::vector<queue::purges_answer::item> items;
    bool complete = true; ///< every shard responded
  };
  [[nodiscard]] stored_purges read(const std::vector<shard_id>& shards, const queue_ref& of) const;
  [[nodiscard]] result<nlohmann::ordered_json> submit(const queue_ref& name, queue::action command) const;
  [[nodiscard]] nlohmann::ordered_json json_of(const queue_ref& name, const queue::task_view& task) const;

  const shard_client& shards_;
};

} // namespace burrow
