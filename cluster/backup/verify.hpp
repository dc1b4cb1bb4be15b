// Examines a backup without a node: whether it is intact, and what a restore would bring back.
#pragma once

#include "cluster/backup/read.hpp"

namespace burrow::backup {

/// Checks every object, each shard's state and bodies, and that the shards agree on the moves between them. Returns
/// what is wrong, at most one line per shard and per pair of shards. Errors: those of the target and the observer.
[[nodiscard]] result<std::vector<std::string>> verify(target& from, const manifest& backup,
                                                      const read_observer& observer);

/// Reads the objects of the backup that are marked as corrupt, and removes the markers of the intact ones. Returns
/// their names. Errors: those of the target.
[[nodiscard]] result<std::vector<std::string>> unmark_intact(target& in, const manifest& backup);

struct tenant_census {
  std::uint64_t queues = 0, messages = 0, bytes = 0;
  std::uint64_t expired = 0; ///< of `messages`, those whose ttl has run out
};
using census_by_tenant = std::map<tenant_id, tenant_census>;

/// Counts the messages in queues, by tenant, as of `now`. Reads no bodies. Errors: those of read_shard().
[[nodiscard]] result<census_by_tenant> take_census(target& from, const manifest& backup, instant now,
                                                   const read_observer& observer, damage_report* damage = nullptr);
/// Adds a shard in the copy of a single node's store, including what only its log has. Errors: corrupt, io_failed.
[[nodiscard]] result<void> add_to_census(census_by_tenant& tenants, const store& copy, shard_id shard, instant now);

} // namespace burrow::backup
