// A client is told the truth about the whole queue. An acknowledged message was stored, and a refused one never is. A
// message that is there is found and counted, and a purge or deletion leaves none behind. Each message is in a
// partition of the home's layout, and none is behind a tombstone. That none vanishes or is doubled later is checked by
// sim::moves.
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

namespace burrow::partition_sim {

class acknowledged {
 public:
  acknowledged(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  void applied(const applied_entry& entry);
  void changed(const queue_ref& name);
  void finished(const client_request& request, const operation_result& outcome);

 private:
  void check_insert(const client_request& request, const queue::insert& insert, const operation_result& outcome);
  void note_refused(const queue::insert_item& item, errc problem);
  void check_lookup(const client_request& request, const operation_result& outcome);
  void check_removal(const client_request& request, const operation_result& outcome);
  void check_statistics(const client_request& request, const queue::stats_answer& statistics);

  struct stored_insert {
    message_id id;
    shard_id shard;
  };
  context& world_;
  const ledger& stored_;
  std::map<hash128, stored_insert> inserted_; ///< by body
  std::set<std::string> items_;               ///< of which any attempt was stored
  std::set<hash128> refused_;
};

} // namespace burrow::partition_sim
