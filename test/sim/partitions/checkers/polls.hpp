// A take is empty only if no message was takeable throughout it. After the faults have ended, no take waits for a
// second while a message is takeable.
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

#include <set>

namespace burrow::partition_sim {

class polls {
 public:
  polls(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  void started(const std::shared_ptr<const client_request>& request);
  void finished(const client_request& request, const operation_result& outcome);
  /// A resent claim was answered after its hide had ended. That is empty whatever the queue holds.
  void expired_claim_resent(const queue::take& claim);
  /// The node of this client stops. A long poll then ends like one whose time is over (proto/api/native-messages.md).
  void ending_wait(const client_presence* client);
  void expect_prompt_takes(instant from) { prompt_from_ = from; }
  void tick();

 private:
  /// A message that has been takeable since before `time`.
  [[nodiscard]] const ledger::stored_message* takeable_before(const queue_ref& name, instant time) const;

  context& world_;
  const ledger& stored_;
  std::vector<std::shared_ptr<const client_request>> open_; ///< takes
  std::set<const client_request*> excused_;                 ///< of those
  instant prompt_from_;
};

} // namespace burrow::partition_sim
