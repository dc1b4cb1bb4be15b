// Reads a shard from a backup and checks everything that it reads.
//
// A shared object may contain bodies that were deleted since it was written. To skip them, the reader keeps the keys of
// the wanted bodies of one shard in memory: 16 bytes per message.
#pragma once

#include "cluster/backup/objects.hpp"
#include "cluster/storage/store.hpp"

namespace burrow::backup {

/// Called with the size of each object that was read. An error stops the work.
using read_observer = std::function<result<void>(std::uint64_t bytes)>;

struct shard_visitor {
  /// Called for each pair of the state, in order. Returns whether the pair's body, if it has one, is wanted.
  std::function<bool(std::string_view key, std::string_view value)> pair;
  /// Called for each wanted body, after all pairs. May be empty.
  std::function<void(std::string_view key, std::string_view bytes)> body;
  read_observer object_read;
};

/// What was visited counts only if this succeeds. Errors: corrupt, and those of the target and the observer.
[[nodiscard]] result<void> read_shard(target& from, const manifest& backup, const shard_copy& copy,
                                      const shard_visitor& visit);

/// Writes the pairs that `wanted` selects, and their bodies, into the shard's first generation. Errors: as above, and
/// those of the store.
[[nodiscard]] result<void> load_shard(target& from, const manifest& backup, const shard_copy& copy, store& into,
                                      const std::function<bool(std::string_view, std::string_view)>& wanted,
                                      const read_observer& observer);

} // namespace burrow::backup
