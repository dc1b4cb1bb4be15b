// Reads a shard from a backup and checks everything that it reads.
//
// A shared object may contain bodies that were deleted since it was written. To skip them, the reader keeps the keys of
// the wanted bodies of one shard in memory: 16 bytes per message.
#pragma once

#include "cluster/backup/objects.hpp"
#include "cluster/queue/rebuild_report.hpp"
#include "cluster/storage/store.hpp"

#include <set>

namespace burrow::backup {

/// Called with the size of each object that was read. An error stops the work.
using read_observer = std::function<result<void>(std::uint64_t bytes)>;

/// With this, a reader continues after a damaged object, and takes the bodies from it that still match their hashes.
struct damage_report {
  /// Otherwise it is still an error if anything that is wanted is lost.
  bool accepts_loss = false;
  std::vector<std::string> objects{};      ///< what is wrong with each damaged object
  std::set<shard_id> shards{};             ///< those that have lost something
  std::uint64_t lost_messages = 0;         ///< as far as they are known; a lost part of the state can hide more
  std::vector<queue::lost_message> lost{}; ///< the first rebuild_report::lost_named_max of each shard or tenant
};

struct shard_visitor {
  /// Called for each pair of the state, in order. Returns whether the pair's body, if it has one, is wanted.
  std::function<bool(std::string_view key, std::string_view value)> pair;
  /// Called for each wanted body, after all pairs. May be empty.
  std::function<void(std::string_view key, std::string_view bytes)> body;
  read_observer object_read;
  /// If it names the shard afterwards, pairs and bodies may have been left out, and bodies may be wrong.
  damage_report* damage = nullptr;
};

/// What was visited counts only if this succeeds. Errors: corrupt, and those of the target and the observer.
[[nodiscard]] result<void> read_shard(target& from, const manifest& backup, const shard_copy& copy,
                                      const shard_visitor& visit);

/// Writes the pairs that `wanted` selects, and their bodies, into the shard's first generation. Errors: as above, and
/// those of the store.
[[nodiscard]] result<void> load_shard(target& from, const manifest& backup, const shard_copy& copy, store& into,
                                      const std::function<bool(std::string_view, std::string_view)>& wanted,
                                      const read_observer& observer, damage_report* damage);

} // namespace burrow::backup
