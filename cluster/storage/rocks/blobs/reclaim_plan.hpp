// Decides when the space of erased bodies is worth a compaction. Both rules bound the bytes that are rewritten by the
// bytes that are freed, so a deep backlog is not rewritten for the sake of a few deletions.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/limits.hpp"

#include <cstdint>
#include <vector>

namespace burrow {

/// Less garbage than this is left to RocksDB's own compactions.
inline constexpr std::uint64_t reclaimed_bytes_min = 4 * limits::mib;

struct shard_garbage {
  shard_id shard;
  std::uint64_t erased_bytes = 0; ///< an upper estimate of what a compaction would free
  std::uint64_t table_bytes = 0;  ///< what it would rewrite at most
};

/// Returns the shards whose deletions to compact now. `family_table_bytes` is the size of all tables of bodies.
[[nodiscard]] std::vector<shard_id> shards_to_compact(const std::vector<shard_garbage>& shards,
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
