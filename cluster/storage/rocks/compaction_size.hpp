// The size of a compaction, which the node's disk reserve must allow for.
#pragma once

#include "cluster/base/limits.hpp"

#include <algorithm>
#include <cstdint>

namespace burrow {

/// Four tables. A small write-ahead log makes small tables.
[[nodiscard]] constexpr std::uint64_t compaction_bytes_max(std::uint64_t wal_bytes_max) {
  return std::clamp<std::uint64_t>(4 * wal_bytes_max, 32 * limits::mib, 256 * limits::mib);
}

} // namespace burrow
