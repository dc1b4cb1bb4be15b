// The only writer of the store: entries and deltas of all shards, one write and at most one sync for all that waited
// (cluster/README.md rule 8). While it syncs, the next batch gathers in its mailbox; there is no timer in that.
// Decides nothing about order and fences: cluster/replica/log/writer_queue does. Never restarted.
#pragma once

#include "actors/common/actor_metrics.hpp"
#include "actors/common/disk_activity.hpp"
#include "actors/common/messages.hpp"
#include "actors/common/node_limits.hpp"
#include "actors/common/shell.hpp"
#include "cluster/replica/admission/flight_limit.hpp"
#include "cluster/replica/admission/insert_allowance.hpp"

#include <caf/fwd.hpp>

#include <functional>
#include <memory>

namespace burrow {

struct log_writer_options {
  std::shared_ptr<store> data;
  clock_source clock;
  std::shared_ptr<actor_metrics> metrics; ///< may be null
  std::shared_ptr<flight_limit> flights;  ///< may be null
  /// Called, from this actor's thread, when the store failed; the actor then ends with an error. Must end the process.
  std::function<void(const error&)> fatal;
  /// After each sync, and once more `mark_after` the last one of a burst; the node moves the SYNCED marker, at most
  /// once a second.
  std::function<void(duration steady)> after_sync;
  duration mark_after{1'000};
  /// When free space has passed a mark, either way; at the start, too, if it is below one.
  std::function<void(const disk_state& now, const disk_space& space)> when_disk_changes;
  /// Once when nothing was written for `idle_after`; the node flushes memtables then.
  std::function<void()> when_idle;
  duration idle_after{10'000};
  duration disk_check_every{1'000}; ///< while writing, and as long as the disk is low
  /// Free bytes below which inserts are refused, and below which nothing is written. Each state ends at 1.5 times its
  /// value, or it would flap.
  std::function<std::uint64_t()> low_bytes = [] { return limits::disk_low_bytes; };
  std::uint64_t stop_bytes = limits::disk_stop_bytes;
  std::size_t queued_bytes_max = limits::writer_queued_bytes_max;
  /// Called after each batch, and every `pressure_check_every` while there is pressure. May be null.
  std::function<insert_pressure()> check_pressure;
  duration pressure_check_every{20};
  std::shared_ptr<disk_activity> activity = std::make_shared<disk_activity>();
  /// Writes and syncs a block; returns false if that failed. Called when nothing was synced for `probe_every`, so that
  /// an idle node notices a disk that hangs or fills. May be null.
  std::function<bool()> probe;
  duration probe_every{5'000};
};

/// Understands persist, fence, stop_atom (writes and syncs what waits, then ends). `detached`: a thread of its own, as
/// it blocks; tests leave it event-based over memory_store.
[[nodiscard]] caf::actor spawn_log_writer(caf::actor_system& system, log_writer_options options, bool detached = true);

} // namespace burrow
