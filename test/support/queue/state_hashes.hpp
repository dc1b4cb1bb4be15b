// Pins what released machine versions store for seeded logs (test/golden/state-hashes.txt).
#pragma once

#include "cluster/queue/types/outcome.hpp"

#include <cstdint>
#include <string>

namespace burrow::test {

/// A hash of every state that a log leads through, so that a difference counts even if a later entry removes it.
class state_history {
 public:
  void add(const queue::delta& changes);
  /// The line that the file must have for this log.
  [[nodiscard]] std::string line(std::string_view log, std::uint16_t version, std::uint64_t seed) const;

 private:
  hash128 hash_;
};

[[nodiscard]] bool is_recorded_state(const std::string& line);

} // namespace burrow::test
