// An item is stored once over all partitions, even if resent by a dispatcher, or by its client with a key, sequence
// or deduplication id. A claim that is repeated with its key is replayed, and one that a dispatcher resends claims
// once.
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

namespace burrow::partition_sim {

class repeats {
 public:
  repeats(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  void started(const client_request& request);
  /// After the ledger has the entry.
  void applied(const applied_entry& entry);
  void finished(const client_request& request, const operation_result& outcome);

 private:
  void check_claim(const applied_entry& entry, const queue::take& take);

  struct sent_item {
    instant remembered_until; ///< at least, if it is stored at all; no_instant = permanently
    instant stored{};
  };
  context& world_;
  const ledger& stored_;
  std::map<std::string, sent_item> items_;                           ///< by their sender attribute
  std::set<hash128> claimed_by_;                                     ///< the request hashes of takes
  std::set<std::pair<std::uint64_t, std::uint64_t>> resent_in_vain_; ///< retry ids
  std::set<hash128> bodies_;                                         ///< that were stored
  std::map<std::pair<queue_ref, std::string>, instant> claims_;      ///< by key: when the first began
};

} // namespace burrow::partition_sim
