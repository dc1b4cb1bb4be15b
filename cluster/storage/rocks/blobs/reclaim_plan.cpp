#include "cluster/storage/rocks/blobs/reclaim_plan.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// Each flush writes a file, so a quiet queue without consumers collects tiny ones, and each file that was read stays
/// open. Once there are too many for their bytes, removing a file counts as freeing this much.
std::uint64_t bonus_per_file(const std::vector<blob_file_garbage>& files) {
  constexpr std::uint64_t small_files_max = 256, expected_file_bytes = 8 * limits::mib;
  std::uint64_t live = 0;
  for (const auto& file : files) live += file.live_bytes;
  return files.size() > small_files_max + live / expected_file_bytes ? expected_file_bytes : 0;
}

void join_with_next(std::vector<erased_interval>& intervals, std::size_t position) {
  auto& joined = intervals[position];
  const auto& next = intervals[position + 1];
  joined.last = std::max(joined.last, next.last);
  joined.blob_bytes += next.blob_bytes;
  joined.inline_bytes += next.inline_bytes;
  intervals.erase(intervals.begin() + static_cast<std::ptrdiff_t>(position + 1));
}

} // namespace

void add_erased_interval(std::vector<erased_interval>& intervals, const erased_interval& added) {
  intervals.insert(std::ranges::upper_bound(intervals, added.first, {}, &erased_interval::first), added);
  const auto gap_after = [&](std::size_t i) {
    return intervals[i + 1].first - std::min(intervals[i + 1].first, intervals[i].last);
  };
  while (intervals.size() > 1) {
    std::size_t closest = 0;
    for (std::size_t i = 1; i + 1 < intervals.size(); ++i)
      if (gap_after(i) < gap_after(closest)) closest = i;
    if (gap_after(closest) > 1 && intervals.size() <= erased_intervals_max) return;
    join_with_next(intervals, closest);
  }
}

std::vector<std::size_t> ranges_to_compact(const std::vector<range_garbage>& ranges, std::uint64_t family_table_bytes) {
  std::vector<std::size_t> due;
  std::uint64_t freed = 0;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const auto& one = ranges[i];
    if (one.erased_bytes == 0 || 2 * one.erased_bytes < one.table_bytes) continue;
    due.push_back(i);
    freed += one.erased_bytes;
  }
  // Ranges share tables, so even a small one can cost all of level 0.
  constexpr std::uint64_t shared_bytes_max = 256 * limits::mib;
  if (freed < std::clamp(family_table_bytes / 2, reclaimed_bytes_min, shared_bytes_max)) due.clear();
  return due;
}

std::size_t blob_files_to_empty(const std::vector<blob_file_garbage>& files, std::uint64_t copied_bytes_max) {
  const auto bonus = bonus_per_file(files);
  std::size_t best = 0;
  std::uint64_t freed = 0, written = 0, best_gain = reclaimed_bytes_min - 1;
  for (std::size_t i = 0; i < files.size(); ++i) {
    freed += bonus + (files[i].is_draining ? 0 : files[i].garbage_bytes);
    written += files[i].live_bytes + files[i].table_bytes;
    if (freed <= written + best_gain) continue;
    best_gain = freed - written;
    best = i + 1;
  }
  // The rest follows in later steps. Each step makes progress, because the copies become the youngest files.
  std::uint64_t copied = 0;
  for (std::size_t i = 0; i < best; ++i) {
    copied += files[i].live_bytes;
    if (copied > copied_bytes_max) return i;
  }
  return best;
}

} // namespace burrow
