// What one take has learnt about each partition. A take reports an empty queue only after every partition has said so
// during the request.
#pragma once

#include "cluster/routing/job.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace burrow::partitioning {

class poll {
 public:
  /// Sends a look to each partition that has not been asked.
  void look_at_rest(queue_context& queue, job& owner, const request& asked);
  /// Whether this is a look that the poll still waits for.
  [[nodiscard]] bool awaits(const part& sent) const;
  void note_look(shard_id shard, const operation_result& outcome);
  void note_empty(shard_id shard, bool queue_exists);
  void note_failure(shard_id shard, error why);
  /// The partition has to be asked again.
  void forget(shard_id shard) { entries_.erase(shard); }

  /// Whether the partition was empty, or failed.
  [[nodiscard]] bool is_ruled_out(shard_id shard) const;
  /// Whether its look said "maybe", and no take has contradicted that.
  [[nodiscard]] bool is_promising(shard_id shard) const;
  [[nodiscard]] bool awaits_any() const;
  [[nodiscard]] bool awaits_local(const queue_context& queue, const std::set<shard_id>& except) const;
  /// The partitions whose look is pending or has failed.
  [[nodiscard]] std::vector<shard_id> unanswered() const;
  [[nodiscard]] bool queue_exists() const { return queue_exists_; }
  [[nodiscard]] const std::optional<error>& first_failure() const { return failure_; }

 private:
  enum class finding : std::uint8_t { pending, maybe, nothing, failed };
  struct entry {
    finding found = finding::pending;
    part_number look = 0;
  };
  [[nodiscard]] bool has(shard_id shard, finding wanted) const;

  std::map<shard_id, entry> entries_;
  std::optional<error> failure_;
  bool queue_exists_ = false;
};

} // namespace burrow::partitioning
