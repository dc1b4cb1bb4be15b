// The context of a log entry, and everything that applying it produces.
#pragma once

#include "cluster/queue/types/command.hpp"
#include "cluster/queue/types/effect.hpp"
#include "cluster/queue/types/view.hpp"

namespace burrow::queue {

/// What travels with an entry. `now` is the shard's time at this entry: max(leader's time, last applied time).
struct apply_meta {
  shard_id shard;
  log_index index;
  instant now;
  duration date_offset{0}; ///< clock_offsets::date
};

struct outcome {
  /// Not empty: the view did not have these. Nothing else of this outcome counts; load them and apply again.
  std::vector<load_request> missing;
  std::vector<reply> replies; ///< one for each command, in order
  std::vector<std::size_t>
      repeated; ///< which commands were answered by what is kept of an earlier one (retry_cache.hpp)
  std::vector<effect> effects;
  std::vector<queue_activity> activity; ///< of queues with any
  std::vector<discard_change> discards; ///< also before version_discards
  std::vector<tenant_usage> usage;      ///< of tenants whose counters changed
  std::vector<shard_id> leaving_to;     ///< shards that something began to leave for, ascending
  std::vector<tally_change> tallies;
  std::uint16_t version = 0; ///< of the machine, in force after the entry
  delta changes;
  /// Set when a rehash completes (frozen/rehash.hpp): the hash of the state after `changes`. It replaces the running
  /// one.
  std::optional<hash128> state_hash;
};

} // namespace burrow::queue
