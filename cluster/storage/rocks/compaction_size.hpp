// The size of a compaction, which the node's disk reserve must allow for.
#pragma once

#include "cluster/base/limits.hpp"

#include <algorithm>
#include <cstdint>

namespace burrow {

/// The size of a table of message records or bodies.
inline constexpr std::uint64_t backlog_table_bytes = 8 * limits::mib;

/// Four tables of the log, which has the largest. A small write-ahead log makes small tables.
[[nodiscard]] constexpr std::uint64_t compaction_bytes_max(std::uint64_t wal_bytes_max) {
  return std::clamp<std::uint64_t>(4 * wal_bytes_max, 32 * limits::mib, 256 * limits::mib);
}

} // namespace burrow
