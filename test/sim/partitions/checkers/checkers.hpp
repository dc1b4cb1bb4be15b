// Shows each event to the checkers, in the order that they need. The header of each states its property.
#pragma once

#include "cluster/sim/checkers/job_lookups.hpp"
#include "cluster/sim/checkers/moves.hpp"
#include "test/sim/partitions/checkers/acknowledged.hpp"
#include "test/sim/partitions/checkers/cursors.hpp"
#include "test/sim/partitions/checkers/deliveries.hpp"
#include "test/sim/partitions/checkers/layouts.hpp"
#include "test/sim/partitions/checkers/live_claims.hpp"
#include "test/sim/partitions/checkers/polls.hpp"
#include "test/sim/partitions/checkers/repeats.hpp"

namespace burrow::partition_sim {

class checkers {
 public:
  explicit checkers(context& world);

  void applied(const applied_entry& entry, shard_log& log);
  /// Pass what this returns to finished().
  [[nodiscard]] std::shared_ptr<const client_request> started(const operation& what);
  void finished(const client_request& request, const operation_result& outcome);

  void undoing(const operation& unclaim) { live_claims_.undoing(unclaim); }
  void expired_claim_resent(const queue::take& claim) { polls_.expired_claim_resent(claim); }
  void ending_wait(const client_presence* client) { polls_.ending_wait(client); }
  void check_deliveries() const { deliveries_.check(); }
  void expect_prompt_takes(instant from) { polls_.expect_prompt_takes(from); }
  void tick() { polls_.tick(); }

  [[nodiscard]] const ledger& stored() const { return stored_; }
  [[nodiscard]] bool readers_at_end(instant since) const { return cursors_.are_at_end(since); }
  [[nodiscard]] bool moves_are_done() const { return moves_.leaving() == 0 && moves_.running_tasks() == 0; }
  [[nodiscard]] std::uint64_t takes_logged() const { return takes_logged_; }

 private:
  void check_lookup(const client_request& request, const queue::jobs_answer& response);

  context& world_;
  ledger stored_;
  sim::moves moves_;
  sim::job_lookups lookups_;
  acknowledged acknowledged_;
  layouts layouts_;
  repeats repeats_;
  live_claims live_claims_;
  polls polls_;
  cursors cursors_;
  deliveries deliveries_;
  std::uint64_t takes_logged_ = 0;
};

} // namespace burrow::partition_sim
