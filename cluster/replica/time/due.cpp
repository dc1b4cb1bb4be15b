// What a replica does by itself: deadlines, tasks and moves of its state, and the one timer that its shell keeps.
#include "cluster/replica/impl.hpp"

#include <algorithm>

namespace burrow {
namespace {

using namespace std::chrono_literals;
// Looking for the earliest deadline reads the state, so not after every entry; a clock entry costs a sync.
constexpr duration look_every = 20ms;
constexpr duration clock_every = 100ms;
constexpr duration report_schedules_every = 100ms;
constexpr duration tell_ahead_every = 10s;
constexpr std::size_t recent_bytes_idle = 4096; ///< an idle shard that somebody looks at need not wake for less

} // namespace

result<bool> due_work::look() {
  if (!in_.due_stale || in_.now.steady < next_look()) return false;
  auto state = in_.view(loads_);
  auto found = queue::pending(state);
  if (state.failure()) return *state.failure();
  if (!found.missing.empty()) {
    if (!state.wants())
      for (const auto& k : found.missing) state.want(k);
    in_.loads.start(loads_, state.take_wanted());
    return false;
  }
  in_.release(loads_);
  found_ = std::move(found);
  in_.due_stale = false;
  looked_ = in_.now.steady;
  return true;
}

duration due_work::next_look() const { return looked_ + look_every; }

duration due_work::next_schedule_report() const { return schedules_reported_ + report_schedules_every; }

duration due_work::next_clock() const { return clock_proposed_ + clock_every; }

void replica::impl::check_due() {
  if (!serves || damaged || due.is_loading()) return;
  const auto fresh = due.look();
  if (!fresh) return fail(fresh.error());
  const auto& found = due.found();
  if (*fresh) {
    if (version.in_force == 0) version.in_force = found.version;
    for (const auto to : found.leaving_to) moves.note_open(to);
    parts.set_has_tallies(found.tallies > 0);
  }
  if (due_stale || draining) return;
  // A used shard does not wait for a command: its reads and deadlines follow the version too, and so do repairs.
  if (applied.state_hash != hash128{}) switch_version();
  moves.start_tasks(found);
  if (found.schedule_due != no_instant && found.schedule_due <= shard_now() + steps.offsets().date &&
      now.steady >= due.next_schedule_report()) {
    due.note_schedule_report();
    effects.push_back(notify_effect{queue::schedules_due{}});
  }
  if (proposals.has_clock()) return;
  const bool is_due = found.earliest != no_instant && found.earliest <= shard_now();
  if (!found.sweeping && !is_due) return;
  // More than one entry's worth goes on at once; single deadlines gather.
  const bool more = found.sweeping || found.earliest <= applied.time;
  if (!more && now.steady < due.next_clock()) return;
  if (proposals.propose_own({{}, {}, queue::clock{}})) due.note_clock();
}

bool replica::impl::drive_moves() {
  moves.reply_overdue();
  if (!serves || damaged || draining) return false;
  for (auto& call : parts.take_calls(now.steady)) effects.push_back(std::move(call));
  const bool reads_more = moves.start_reads();
  while (proposals.has_room() && proposals.is_open()) {
    auto done = moves.take_settled();
    if (!done) break;
    queue::left left{done->to, std::move(done->numbers), std::move(done->refused), std::move(done->redirected)};
    proposals.propose_own({{}, {}, std::move(left)});
  }
  return reads_more;
}

void replica::impl::propose_step(std::optional<queue::task_id> task) {
  if (!task) return;
  if (!serves || draining || !proposals.has_room() || !proposals.is_open()) return moves.put_off(*task);
  proposals.propose_own(moves.next_step(*task));
}

void replica::impl::tell_time_ahead() {
  const auto ahead = leads ? clock.ahead(voters_time()) : duration{0};
  const bool alarm = ahead > duration{0};
  if (!alarm && !time_ahead_told) return;
  if (alarm && time_ahead_told && now.steady - *time_ahead_told < tell_ahead_every) return;
  time_ahead_told = alarm ? std::optional{now.steady} : std::nullopt;
  effects.push_back(time_ahead_effect{ahead});
}

std::optional<duration> replica::impl::next_wake() {
  std::optional<duration> at;
  const auto by = [&](std::optional<duration> t) {
    if (t) at = at ? std::min(*at, *t) : *t;
  };
  const auto& found = due.found();
  if (delta_since && unflushed.has_unsent() && with_bodies.pinned().empty()) by(*delta_since + limits::delta_delay_max);
  const bool looks = serves && !due.is_loading() && !draining;
  if (looks && due_stale) by(due.next_look());
  if (looks && !due_stale && !proposals.has_clock() && found.earliest != no_instant) {
    by(std::max(clock.steady_at(found.earliest, voters_time()), due.next_clock()));
  }
  if (looks && !due_stale && found.schedule_due != no_instant)
    by(std::max(clock.steady_at(found.schedule_due - steps.offsets().date, voters_time()), due.next_schedule_report()));
  // One that is under way, or has to wait, is seen to by moves.wake().
  if (looks && !due_stale) {
    const auto next = std::ranges::find_if(found.tasks, [&](const auto& t) {
      return !moves.is_driving(t.task) && (found.moving < limits::moves_open_max || queue::is_purge(t.task));
    });
    if (next != found.tasks.end()) by(clock.steady_at(next->due, voters_time()));
  }
  // The step of a task starts with a read that the next turn answers. On an idle shard no input would cause one.
  if (serves && reads.has_new()) by(now.steady);
  by(reads.wake());
  by(moves.wake(serves && !draining));
  if (serves && !draining) by(parts.wake());
  if (serves) by(steps.wake());
  by(body_reads.wake());
  by(ticks.wake());
  by(receiver.wake());
  if (time_ahead_told) by(*time_ahead_told + tell_ahead_every);
  by(rates.quiet_at());
  by(discards.window_end());
  // Once idle, an entry log, bodies and records that nobody asks for any more are let go.
  const bool remembers = bodies.bytes() > 0 || unflushed.recent_bytes() > recent_bytes_idle;
  const bool keeps = remembers || core.status().last.value > log.first().value + 16;
  if (keeps && to_apply.entries.empty() && now.steady - active < replica_idle_after) by(active + replica_idle_after);
  return at;
}

void replica::impl::emit_timer() {
  if (damaged) return;
  if (now.steady - active >= replica_idle_after) {
    bodies.clear();
    unflushed.forget_recent();
  }
  rates.forget_quiet(now.steady);
  if (const auto end = discards.window_end(); end && *end <= now.steady)
    for (auto& line : discards.end_window()) effects.push_back(notify_effect{std::move(line)});
  auto next = next_wake();
  if (next && *next <= now.steady) next = now.steady + 1ms;
  if (last_timer && *last_timer == next) return;
  last_timer = next;
  effects.push_back(timer_effect{next});
}

} // namespace burrow
