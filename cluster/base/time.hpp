// Time inside the cores: a point (instant) and a length (duration), both in whole milliseconds.
// There is no now() here. Cores are told the time; only actors have a clock.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>

namespace burrow {

/// A length of time in milliseconds. Never negative in commands.
using duration = std::chrono::milliseconds;

/// Milliseconds since the Unix epoch, as the shard's leader counts them (shard time).
/// 0 stands for "none" where a field is optional (no expiry, not hidden).
struct instant {
  std::int64_t ms = 0;

  auto operator<=>(const instant&) const = default;

  friend constexpr instant operator+(instant t, duration d) { return {t.ms + d.count()}; }
  friend constexpr instant operator-(instant t, duration d) { return {t.ms - d.count()}; }
  friend constexpr duration operator-(instant a, instant b) { return duration{a.ms - b.ms}; }
};

inline constexpr instant no_instant{0};

/// What the clocks of this node show. `steady` goes on while the machine sleeps (CLOCK_BOOTTIME) and never back.
struct clock_reading {
  duration steady{0};
  instant wall;
};

/// What to add to shard time. Both are 0 until the wall clocks are stepped (cluster/replica/time/README.md).
struct clock_offsets {
  duration wall{0}; ///< to get the wall clock of the majority
  duration date{0}; ///< to get the date that clients see; differs from `wall` only while a large step is not trusted
  bool operator==(const clock_offsets&) const = default;
};

/// Moves an optional time: no_instant stays, and no other time becomes it.
constexpr instant shifted(instant time, duration by) {
  if (time == no_instant || by.count() == 0) return time;
  return time + by > no_instant ? time + by : instant{1};
}

/// Whole seconds left until `deadline`, rounded up; 0 if it is due. This is how attributes are shown
/// (native.md section 4.2), so a message read right after ttl=100 shows 100.
constexpr std::int64_t seconds_left(instant deadline, instant now) {
  return deadline <= now ? 0 : (deadline.ms - now.ms + 999) / 1000;
}

} // namespace burrow
