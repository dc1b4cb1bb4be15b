// The state of a replica, for those that only report it.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"
#include "cluster/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace burrow {

/// What `status`, metrics and tests look at; plain numbers since this life began unless said otherwise.
struct replica_status {
  bool leads = false;
  bool damaged = false, quarantined = false; ///< either: it serves nothing; never both
  term in;
  log_index last, committed, applied, first; ///< of the log
  std::uint64_t entries_applied = 0, commands_applied = 0, applies_abandoned = 0;
  std::uint64_t inserts_refused = 0; ///< for lack of room, while it led
  std::size_t waiting_proposals = 0, inflight_commands = 0, inflight_bytes = 0, overlay_bytes = 0;
  std::uint64_t moving = 0, moves_left = 0, arrivals_resent = 0; ///< move_counts
  instant shard_time;
  duration time_ahead{0};             ///< by how much the shard's time is ahead of the clock, while that is an alarm
  duration clock_step{0};             ///< the last step of the wall clocks, for an hour after it
  duration date_lag{0};               ///< the part of the steps that dates do not follow yet
  std::optional<raft::member> leader; ///< as far as known
  hash128 state_hash;                 ///< at `applied`
  bool asleep = false, switching = false, installing = false;
  std::uint64_t installs = 0, chunks_taken = 0, sessions_opened = 0, messages_dropped = 0;
};

} // namespace burrow
