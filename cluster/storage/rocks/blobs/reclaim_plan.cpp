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

} // namespace

std::vector<shard_id> shards_to_compact(const std::vector<shard_garbage>& shards, std::uint64_t family_table_bytes) {
  std::vector<shard_id> due;
  std::uint64_t freed = 0;
  for (const auto& one : shards) {
    if (one.erased_bytes == 0 || 2 * one.erased_bytes < one.table_bytes) continue;
    due.push_back(one.shard);
    freed += one.erased_bytes;
  }
  // Shards share tables, so even a small shard can cost all of level 0.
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
