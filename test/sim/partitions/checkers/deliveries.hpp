// If a worker's take has a response that reports no failure, every message that it claimed or deleted is in that
// response, or its claim was undone.
//
// There are three exceptions, and no other may be added without a sentence of the specification:
// - A response with the warning of an unknown outcome lacks what one partition took (proto/api/native-settings.md).
// - A resent claim lacks the messages that are no longer under that claim (cluster/queue/commands/retries/README.md).
// - A delayed copy of a claim runs after its resend has found nothing (deploy/manual/concepts.md).
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

#include <set>

namespace burrow::partition_sim {

class deliveries {
 public:
  deliveries(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  /// After the ledger has the entry.
  void applied(const applied_entry& entry);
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
    std::optional<std::set<shard_id>> shown_despite_warning;           ///< the partitions in such a response
    bool has_failed = false;
  };

  /// Null if it is not the take of a worker.
  take_history* history_of(const queue::take* take);

  context& world_;
  const ledger& stored_;
  std::map<hash128, take_history> takes_; ///< by request_hash
  std::set<std::pair<shard_id, claim_id>> undone_;
};

} // namespace burrow::partition_sim
