// If a worker's take has a response that reports no failure, every message that it claimed or deleted is in that
// response, or its claim was undone.
//
// A take that was resent is excused in two cases. The claim of its first copy may have lost a message before the second
// copy runs, for example to a purge. And a copy that was delayed may run after a later one has found nothing.
// A scan whose page ends early with `more` is excused for the partition that failed (cluster/routing/reads/README.md).
#pragma once

#include "test/sim/partitions/checkers/events.hpp"
#include "test/sim/partitions/context.hpp"

#include <set>

namespace burrow::partition_sim {

class deliveries {
 public:
  explicit deliveries(context& world)
      : world_(world) {}

  void applied(const applied_entry& entry);
  void resending(const operation& op);
  void finished(const client_request& request, const operation_result& outcome);
  /// Call it when all requests and undos have finished.
  void check() const;

 private:
  struct taken_message {
    shard_id shard;
    queue::message message;
    bool is_excused = false;
  };
  /// A take and its repetitions with the same idempotency key.
  struct take_history {
    std::vector<taken_message> taken;
    std::set<hash128> delivered;                                       ///< bodies
    std::set<std::pair<std::uint64_t, std::uint64_t>> applied_resends; ///< their retry ids
    instant responded_at;
    bool has_failed = false, was_resent = false;
  };

  /// Null if it is not the take of a worker.
  take_history* history_of(const queue::take* take);

  context& world_;
  std::map<hash128, take_history> takes_; ///< by request_hash
  std::set<std::pair<shard_id, claim_id>> undone_;
};

} // namespace burrow::partition_sim
