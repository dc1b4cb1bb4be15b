// A reader that follows a cursor sees no message twice. When it gets an empty page, it has seen every message that was
// in the queue throughout that request.
#pragma once

#include "test/sim/partitions/checkers/ledger.hpp"

namespace burrow::partition_sim {

class cursors {
 public:
  cursors(context& world, const ledger& stored)
      : world_(world)
      , stored_(stored) {}

  void finished(const client_request& request, const operation_result& outcome);
  /// Whether each reader has got an empty page for a request that began at `since` or later.
  [[nodiscard]] bool are_at_end(instant since) const;

 private:
  struct reader {
    std::shared_ptr<client_presence> client;
    std::set<hash128> seen{};
    instant at_end{}; ///< when its last request with an empty page began
  };
  context& world_;
  const ledger& stored_;
  std::vector<reader> readers_;
};

} // namespace burrow::partition_sim
