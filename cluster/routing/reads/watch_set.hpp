// One dispatcher's watches on the partitions of one queue. A watch is a held look: the partition's leader responds to
// it when something is takeable.
#pragma once

#include "cluster/routing/job.hpp"
#include "cluster/routing/reads/ready_set.hpp"

#include <map>

namespace burrow::partitioning {

class watch_set {
 public:
  /// The tag of a watch's part.
  static constexpr std::uint64_t tag = ~std::uint64_t{0};
  /// How often renew() compares leaders.
  static constexpr duration leader_check_every{250};

  /// Watches each partition that is not ready. Returns when a watch that has to pause is due; no_instant = none.
  [[nodiscard]] instant renew(queue_context& queue, job& owner, const ready_set& ready);
  void withdraw_all(queue_context& queue);
  /// Records the result of a watch, and returns whether it reported something takeable.
  [[nodiscard]] bool completed(const queue_context& queue, const part& sent, const operation_result& outcome);
  /// A look can keep saying "maybe" although no take finds anything, for example at max_claimed. Each take in vain
  /// doubles the time between the partition's watches, so that the two do not alternate in a busy loop.
  void note_take(shard_id shard, bool found_something);

 private:
  static constexpr duration spacing_min{10}, spacing_max{250};

  struct watch {
    part_number part = 0; ///< 0 = none is in flight
    node_id leader;       ///< when it was sent
    instant not_before;   ///< of the next one
    duration spacing = spacing_min;
  };
  void withdraw_stale(queue_context& queue);

  std::map<shard_id, watch> watches_;
  instant check_leaders_at_;
};

} // namespace burrow::partitioning
