// Where a leader's shard time starts, and how it follows steps of the wall clocks (README.md).
#include "cluster/replica/impl.hpp"

#include <algorithm>

namespace burrow {
namespace {

/// The shard time after a downtime of unknown length. A step backwards may have been undone meanwhile, so this assumes
/// the shortest downtime that an earlier offset explains.
instant time_after_downtime(instant wall, const clock_offsets& offsets, instant applied) {
  if (wall == no_instant) return no_instant;
  instant time = wall - offsets.wall;
  for (const duration earlier : {offsets.date, duration{0}})
    if (wall - earlier + clock_tolerance >= applied) time = std::min(time, wall - earlier);
  return time;
}

} // namespace

std::optional<instant> replica_context::majority_time() const {
  if (has_peers()) return clocks.agreed(core.config(), record.replica, now);
  return now.wall == no_instant ? std::nullopt : std::optional(now.wall);
}

clock_reading replica_context::voters_time() const {
  const instant time = shifted(majority_time().value_or(no_instant), -steps.offsets().wall);
  return {now.steady, clocks_agree(time, clock.running(now)) ? time : no_instant};
}

codec::logged_command replica_context::stamp_entry() {
  may_restart_clock = false;
  return {shard_now(), {}, steps.offsets()};
}

void replica_context::start_clock() {
  steps = step_follower(history.logged(applied.offsets), now.steady);
  const instant wall = has_peers() ? clocks.median(core.config(), record.replica, now).value_or(now.wall) : now.wall;
  instant start = shifted(wall, -steps.offsets().wall);
  const auto estimate = history.estimate(now);
  const bool is_disputed = !majority_time();
  if (!estimate) start = time_after_downtime(wall, steps.offsets(), applied.time);
  if (estimate && !clocks_agree(start, *estimate) && (is_disputed || history.has_stepped(now))) start = *estimate;
  may_restart_clock = is_disputed && !estimate;
  clock.start({now.steady, std::max(start, applied.time)}, applied.time);
}

void replica::impl::follow_clock() {
  if (!serves || damaged) return;
  const auto majority = majority_time();
  // It started from the lower of two clocks that disagreed. That the third agrees with the other one is not a step.
  if (majority && std::exchange(may_restart_clock, false))
    clock.start({now.steady, no_instant},
                std::max(time_after_downtime(*majority, steps.offsets(), applied.time), shard_now()));
  steps.observe(std::max(clock.running(now), applied.time), majority, now);
  if (steps.is_confirming() && core.status().asleep) core.wake_up();
  if (steps.offsets() == history.logged(applied.offsets) || proposals.has_clock()) return;
  switch_version();
  proposals.propose_own({{}, {}, queue::clock{}});
}

} // namespace burrow
