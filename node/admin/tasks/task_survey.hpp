// Reads a queue before a task starts, for the task's plan and for dry runs. Blocks its caller.
#pragma once

#include "node/admin/common/shard_client.hpp"

#include <functional>

namespace burrow {

struct partition_survey {
  shard_id shard;
  instant now;                       ///< by the clock of its shard
  place last;                        ///< of its last message, so that new messages cannot keep a task running forever
  std::vector<queue::message> named; ///< those of the requested ids that it has, in the order of the ids
  std::vector<std::string> ids;      ///< of `named`, with their stamps if the request has them
  bool may_match = false;            ///< it has a selected message, or was not read to its end
};

struct task_survey {
  std::vector<partition_survey> partitions; ///< in the order of the layout
  std::vector<std::string> missing_ids;
  std::uint64_t selected = 0;
  std::uint64_t unread = 0; ///< an estimate; only the first 100 000 messages or so are read
  bool exact = true;        ///< all messages were read

  /// Sets the parts and the expected count of the plan. Sorts the request's ids by partition.
  void plan(queue::redrive& request) const;
};

struct task_source {
  const shard_client& shards;
  const queue_partitions& partitions;

  /// Returns how many messages of the page the task selects, or nothing to make the survey fail.
  using page_counter = std::function<std::optional<std::uint64_t>(const queue::messages_answer& page)>;
  /// Reads the messages with these ids or, without ids, all. Returns nothing if a shard did not respond.
  [[nodiscard]] std::optional<task_survey> survey(const std::vector<std::string>& ids, const page_counter& count) const;
};

} // namespace burrow
