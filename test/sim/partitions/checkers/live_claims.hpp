// All messages of a group or name are in one partition, where the machine keeps their order and exclusion.
// A receipt names the shard of its claim, and acts only there.
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

namespace burrow::partition_sim {

class live_claims {
 public:
  live_claims(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  void undoing(const operation& unclaim);
  /// After the ledger has the entry.
  void applied(const applied_entry& entry);
  void finished(const client_request& request, const operation_result& outcome);

 private:
  void check_insert(const applied_entry& entry, const queue::insert_item& item);
  void check_claim(const applied_entry& entry, const queue::take_reply& reply);
  void check_receipts(const client_request& request, const std::vector<queue::target>& targets,
                      const queue::targets_reply& reply);

  context& world_;
  const ledger& stored_;
  std::map<std::pair<shard_id, claim_id>, std::set<hash128>> claims_;
};

} // namespace burrow::partition_sim
