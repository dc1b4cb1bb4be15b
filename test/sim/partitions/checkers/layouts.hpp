// A copy equals the home's settings of its revision. Revisions never fall, and partitions are only added. A change is
// answered when all partitions have it, and a command runs only under its shard's revision: so nothing that began
// after a change was answered runs under an older one. `moved` and `behind` are not kept as replies.
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

namespace burrow::partition_sim {

class layouts {
 public:
  layouts(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  /// Before the ledger has the entry.
  void applying(const applied_entry& entry);
  void changed(const queue_ref& name, shard_id shard);
  void finished(const client_request& request, const operation_result& outcome);

 private:
  void check_arrivals(const queue::arrive& arrive, const applied_entry& entry);
  void check_kept_replies(const applied_entry& entry);
  void check_growth(const queue::layout& before, const queue::layout& after);

  struct original {
    queue::settings settings;
    queue::layout layout;
  };
  context& world_;
  const ledger& stored_;
  std::map<std::pair<queue_ref, std::uint64_t>, original> originals_; ///< by revision
  std::map<std::pair<queue_ref, shard_id>, queue::layout> last_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> mismatched_; ///< retry ids whose last reply was moved or behind
};

} // namespace burrow::partition_sim
