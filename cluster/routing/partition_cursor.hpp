// A position in all partitions of a queue.
#pragma once

#include "cluster/base/ids.hpp"

#include <vector>

namespace burrow {

struct partition_place {
  shard_id shard;
  burrow::place after; ///< the last place examined there
  bool operator==(const partition_place&) const = default;
};
/// Where a list or take of a partitioned queue continues. A shard that is missing is read from its start.
struct partition_cursor {
  std::vector<partition_place> places;
  shard_id first{}; ///< the partition to begin with; 0 = the home
  bool operator==(const partition_cursor&) const = default;
};

} // namespace burrow
