// Decides how to reconcile the shards of a partitioned queue after some of them have lost writes.
//
// A recovery, an accepted loss or a partial backup takes each shard back to some earlier state of its own. The home can
// then be older than a partition, which no request expects. The rules are:
//
// - The newest live layout is valid, wherever it is found.
// - A deletion is completed only if the home has no live layout. Otherwise clients may have sent messages since the
//   loss, so the queue comes back, like an ordinary queue whose deletion was lost.
// - Messages are removed only if a tombstone proves that their queue was deleted. Any other partition that is not blank
//   is appended to the layout.
//
// The plan consists of copies (queue/types/copy_command.hpp), so it can be repeated, interrupted, and run by
// several nodes at once.
#pragma once

#include "cluster/queue/types/query.hpp"

#include <map>
#include <string_view>
#include <vector>

namespace burrow::partitioning {

/// What each shard has of one queue.
using shard_settings = std::map<shard_id, queue::settings_answer>;

enum class layout_fault : std::uint8_t {
  none,
  interrupted,     ///< a change has not reached all partitions yet; this needs no loss
  stale_home,      ///< the home missed the creation or a change
  lost_deletion,   ///< the home missed the deletion
  stale_partition, ///< a partition missed the deletion
  stray_partition, ///< a partition with messages is not in the layout
  too_many,        ///< the same, but the layout is full, so nothing can be done
};
/// Describes the fault and its repair, for the log.
[[nodiscard]] std::string_view describe(layout_fault fault);

/// Send queue::copy_of(value, layout) to the shards.
struct layout_copy {
  queue::settings value;
  queue::layout layout;
  std::vector<shard_id> shards; ///< never empty
};
struct repair_plan {
  layout_fault fault = layout_fault::none;
  std::vector<layout_copy> steps; ///< each must succeed before the next begins; afterwards, read and plan again
};

/// `others` may lack shards that did not respond. The home must have had the same revision before and after they were
/// read, or an ordinary change would look like a loss.
[[nodiscard]] repair_plan plan_repair(shard_id home, const queue::settings_answer& at_home,
                                      const shard_settings& others);

} // namespace burrow::partitioning
