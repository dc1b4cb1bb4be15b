// Two facts for the verdict on a queue: what has happened since a job last finished, and which limits refuse inserts.
#pragma once

#include "cluster/base/time.hpp"

#include <algorithm>
#include <cstdint>

namespace burrow::queue {

/// The jobs that have had a setback since a job last finished, and are still in the queue. A partition remembers only
/// a few of them (records/setbacks.hpp), so the counts are lower limits.
struct setback_counts {
  std::uint64_t failed = 0, failed_twice = 0;
  std::uint64_t released = 0; ///< handed back with the outcome `release`
  duration released_for{0};   ///< from the first release to the latest
  bool operator==(const setback_counts&) const = default;

  setback_counts& operator+=(const setback_counts& partition) {
    failed += partition.failed;
    failed_twice += partition.failed_twice;
    released += partition.released;
    released_for = std::max(released_for, partition.released_for);
    return *this;
  }
};

/// The limits that can refuse an insert for lack of room, as bits. They are forwarded, so never renumber them.
namespace room_limit {
inline constexpr std::uint8_t max_messages = 1, max_bytes = 2, account = 4, deduplication = 8, disk = 16;
}

} // namespace burrow::queue
