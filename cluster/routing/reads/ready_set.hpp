// The partitions of one queue that probably have something to take, and whose turn it is.
#pragma once

#include "cluster/base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace burrow::partitioning {

class ready_set {
 public:
  /// Keeps what is known about the shards that remain. `seed` decides whose turn is first.
  void assign(const std::vector<shard_id>& shards, std::uint64_t seed);

  /// Picks the accepted partition with the fewest takes in flight; equal ones take turns. A partition that stops
  /// responding therefore cannot absorb all workers.
  [[nodiscard]] std::optional<shard_id> pick(const std::function<bool(shard_id)>& accepts);

  [[nodiscard]] bool is_ready(shard_id shard) const;
  /// Whether it is ready and another long poll may be sent there.
  [[nodiscard]] bool has_room(shard_id shard) const;

  void take_sent(shard_id shard);
  void take_returned(shard_id shard);
  /// A watch or a take reported something takeable. Each report makes room for one more take in flight, so one message
  /// wakes one long poll, and a backlog doubles their number with each round trip.
  void mark_ready(shard_id shard);
  void mark_empty(shard_id shard);

 private:
  struct entry {
    shard_id shard;
    std::size_t window = 0; ///< long polls that may be in flight; 0 = not ready
    std::size_t in_flight = 0;
  };
  /// Its index, or the number of entries.
  [[nodiscard]] std::size_t index_of(shard_id shard) const;

  std::vector<entry> entries_;
  std::size_t turn_ = 0;
};

} // namespace burrow::partitioning
