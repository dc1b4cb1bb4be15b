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

} // namespace burrow
