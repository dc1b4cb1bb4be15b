// The vote counters of the shards that this node leads. Dispatchers count operations from their own threads, and the
// placement actor closes the windows. Each shard has its own lock.
#pragma once

#include "cluster/placement/votes.hpp"

#include <mutex>
#include <vector>

namespace burrow {

class traffic_table {
 public:
  /// For shard 0 and `shards` data shards.
  explicit traffic_table(std::uint16_t shards)
      : slots_(std::size_t{shards} + 1) {}

  /// Calls `use` with the shard's counter, under its lock.
  template <class Use>
  void with(shard_id shard, Use use) {
    if (shard.value >= slots_.size()) return;
    auto& one = slots_[shard.value];
    const std::lock_guard lock(one.mutex);
    use(one.counter);
  }

 private:
  struct slot {
    std::mutex mutex;
    placement::vote_counter counter;
  };
  std::vector<slot> slots_;
};

} // namespace burrow
