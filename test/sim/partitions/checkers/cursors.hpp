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
  /// Whether the last page of each reader was empty.
  [[nodiscard]] bool are_at_end() const;

 private:
  struct reader {
    std::shared_ptr<client_presence> client;
    std::set<hash128> seen{};
    bool is_at_end = false;
  };
  context& world_;
  const ledger& stored_;
  std::vector<reader> readers_;
};

} // namespace burrow::partition_sim
