// What every part of a replica works with: who it is, the time of the current input, the consensus core, the applied
// state, and the one ordered list of effects. Private to cluster/replica.
#pragma once

#include "cluster/raft/raft.hpp"
#include "cluster/replica/discard_reports.hpp"
#include "cluster/replica/body_read_queue.hpp"
#include "cluster/replica/state/body_cache.hpp"
#include "cluster/replica/state/loads.hpp"
#include "cluster/replica/state/overlay.hpp"
#include "cluster/replica/time/clock_steps.hpp"
#include "cluster/replica/time/shard_clock.hpp"
#include "cluster/replica/state/state_view.hpp"
#include "cluster/replica/log/stored.hpp"
#include "cluster/replica/time/voters_clock.hpp"

#include <string>
#include <vector>

namespace burrow {

struct replica_context {
  replica_context(replica_options o, const store& from, const stored_replica& stored, clock_reading at);
  replica_context(const replica_context&) = delete;
  replica_context& operator=(const replica_context&) = delete;

  [[nodiscard]] raft::member self() const { return {record.replica, options.self}; }
  [[nodiscard]] bool has_peers() const;
  [[nodiscard]] bool is_alone() const { return !has_peers() && !core.config().voters.empty(); }
  void note_appended(const raft::entry& entry);

  // time/leader_time.cpp
  void start_clock();
  [[nodiscard]] std::optional<instant> majority_time() const;
  /// The shard time that the voters' clocks call for; no_instant if it is unknown, or a step away.
  [[nodiscard]] clock_reading voters_time() const;
  [[nodiscard]] instant shard_now() { return std::max(clock.now(voters_time()), applied.time); }
  /// An entry without commands, with the present time and offsets.
  [[nodiscard]] codec::logged_command stamp_entry();

  [[nodiscard]] state_view view(const load_holder& with) const { return {source, unflushed, with.got, prefix}; }
  /// What was loaded for it is of no use any more, and deltas that it may have missed may go.
  void release(load_holder& holder);
  [[nodiscard]] overlay empty_overlay() const {
    return {options.bounds.cache_share(limits::recent_values_bytes_max),
            options.bounds.cache_share(limits::scan_cache_bytes_max)};
  }

  replica_options options;
  const store& source;
  std::string prefix; ///< keys::prefix of the state
  codec::replica_record record;
  raft::raft core;
  clock_reading now;
  std::vector<replica_effect> effects;
  load_table loads{effects};
  body_read_queue body_reads{effects};
  body_cache bodies{options.bounds.cache_share(limits::body_cache_bytes_max)};

  codec::applied_record applied;
  overlay unflushed = empty_overlay(); ///< deltas that the store may not show yet
  shard_clock clock;
  voters_clock clocks;
  clock_history history;
  step_follower steps;
  bool may_restart_clock = false; ///< it was started without a majority's time, and no entry has used it yet
  /// It serves from the moment an entry of its own term is applied: before, it may not know all that is so.
  bool leads = false, serves = false;
  bool due_stale = true;  ///< the state may have other deadlines and tasks than those that were looked up
  replica_status counted; ///< the counters of status()
  queue::activity did;    ///< to messages, by entries that were applied while it led
  discard_log discards;
};

} // namespace burrow
