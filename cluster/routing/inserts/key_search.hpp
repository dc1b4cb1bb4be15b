// Finds the first attempt of an insert whose idempotency key belonged to another partition before the queue grew.
//
// Each former partition of the key is read under the current revision. A partition that has this revision refuses every
// insert that an earlier layout routed to it, so a key that it lacks cannot appear there later. If no partition has the
// key, the insert may therefore be stored in its current one, but only under that same revision.
#pragma once

#include "cluster/routing/job.hpp"

#include <optional>
#include <set>

namespace burrow::partitioning {

/// The partitions whose former keys have all expired, so that searches skip them. One for each known queue.
struct expired_keys {
  std::uint64_t revision = 0; ///< of the layout for which `shards` holds
  std::set<shard_id> shards{};
};

class key_search {
 public:
  /// The tag of its parts.
  static constexpr std::uint64_t tag = ~std::uint64_t{0};

  explicit key_search(expired_keys& expired)
      : expired_(expired) {}

  /// Sends the reads that the current layout needs, unless they were made already. Returns their number.
  [[nodiscard]] std::size_t start(queue_context& queue, job& sender, const queue::insert& command);
  void completed(shard_id shard, const operation_result& outcome);

  // The result, once all reads have returned.
  /// The partition that remembers the key.
  [[nodiscard]] std::optional<shard_id> holder() const { return holder_; }
  /// Set if the key was not found, but may be in a partition that could not be read.
  [[nodiscard]] std::optional<error> read_failure() const { return holder_ ? std::nullopt : failure_; }
  /// The result is out of date, so start() has to search again.
  void invalidate() { revision_.reset(); }

 private:
  expired_keys& expired_;
  std::optional<std::uint64_t> revision_;
  std::optional<shard_id> holder_;
  std::optional<error> failure_;
};

} // namespace burrow::partitioning
