// Redrives that the node has to see before a queue does (node/admin/queues/redrive_requests.hpp): dry runs,
// and those that need a plan because they have a filter or their queue has partitions.
#pragma once

#include "actors/common/operation.hpp"
#include "actors/gateway/api/node_hooks.hpp"

#include <functional>
#include <map>
#include <memory>
#include <string>

namespace burrow {

/// What a dry run found.
struct redrive_forecast {
  std::uint64_t messages = 0, skipped = 0, failed = 0;
  bool exact = true;
  std::string error; ///< why the redrive would be refused or would fail; empty = it would not
  /// Some of the fifo groups in which a selected message is behind one that is not. Each has the number of its messages
  /// up to the last selected one.
  std::map<std::string, std::uint64_t> blocked_groups{};
};

/// Goes with a redrive.
struct partial_redrive {
  queue::task_filter filter;
  bool dry_run = false;
  // Set by the node.
  redrive_forecast forecast;
  std::shared_ptr<operation> planned; ///< nothing was done yet: this is to be submitted to the queue
};

} // namespace burrow
