// Advice about partitioned queues. Pure.
#pragma once

#include "cluster/base/ids.hpp"
#include "node/admin/doctor/doctor.hpp"

#include <vector>

namespace burrow {

struct partitioned_queue {
  queue_ref name;
  unsigned partitions = 1, keyed = 1;
};

/// Warns of queues whose messages with a key use only some of the partitions. Names the first ten.
[[nodiscard]] std::vector<finding> diagnose_partitions(const std::vector<partitioned_queue>& queues);

/// A queue whose partitions cannot be reconciled after a loss of data.
struct unrepaired_queue {
  queue_ref name;
  std::string reason, advice;
};
/// Names the first ten.
[[nodiscard]] std::vector<finding> diagnose_unrepaired(const std::vector<unrepaired_queue>& queues);

} // namespace burrow
