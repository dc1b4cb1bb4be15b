// What a rebuild (rebuild.hpp) kept and lost.
#pragma once

#include "cluster/base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace burrow::queue {

struct lost_message {
  queue_ref queue; ///< empty = its name is lost, too
  std::string id;  ///< as shown; empty = unknown
  std::string why;
};
struct rebuild_report {
  std::uint64_t queues = 0, messages = 0, bytes = 0;
  /// Records: of queues and settings, unreadable; tasks and remembered requests, left behind.
  std::uint64_t lost_messages = 0, lost_records = 0;
  std::vector<lost_message> lost; ///< the first lost_named_max of them
  log_index newest;               ///< no message's body or place is of a later entry
  static constexpr std::size_t lost_named_max = 1000;
};

} // namespace burrow::queue
