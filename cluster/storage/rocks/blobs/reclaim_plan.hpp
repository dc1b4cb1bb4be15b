// Decides when the space of erased bodies is worth a compaction. Both rules bound the bytes that are rewritten by the
// bytes that are freed, so a deep backlog is not rewritten for the sake of a few deletions.
#pragma once

#include "cluster/base/limits.hpp"

#include <cstdint>
#include <vector>

namespace burrow {

/// Less garbage than this is left to RocksDB's own compactions.
inline constexpr std::uint64_t reclaimed_bytes_min = 4 * limits::mib;

/// Bodies that were erased between two log indexes, inclusive.
struct erased_interval {
  std::uint64_t first = 0, last = 0;
  std::uint64_t blob_bytes = 0;   ///< of those that may be in blob files
  std::uint64_t inline_bytes = 0; ///< of those that may be in tables
};

inline constexpr std::size_t erased_intervals_max = 8;

/// Adds to a sorted list of disjoint intervals, and joins the closest two if there are too many. Workers at the head of
/// a backlog and a busy queue behind it thus leave the backlog itself uncovered.
void add_erased_interval(std::vector<erased_interval>& intervals, const erased_interval& added);

struct range_garbage {
  std::uint64_t erased_bytes = 0; ///< an upper estimate of what a compaction would free
  std::uint64_t table_bytes = 0;  ///< what it would rewrite at most
};

/// Returns the positions of the key ranges whose deletions to compact now, in ascending order. `family_table_bytes` is
/// the size of all tables of bodies.
[[nodiscard]] std::vector<std::size_t> ranges_to_compact(const std::vector<range_garbage>& ranges,
                                                         std::uint64_t family_table_bytes);

struct blob_file_garbage {
  std::uint64_t live_bytes = 0, garbage_bytes = 0;
  std::uint64_t table_bytes = 0; ///< of the tables whose oldest blob is in this file
  bool is_draining = false;      ///< its garbage is growing, so it may soon be deleted without a copy
};

/// Returns how many files to empty now by copying their live blobs, at most `copied_bytes_max` of them. RocksDB can
/// only empty the oldest files, so `files` are in order of age and the result counts from the first.
[[nodiscard]] std::size_t blob_files_to_empty(const std::vector<blob_file_garbage>& files,
                                              std::uint64_t copied_bytes_max);

} // namespace burrow
