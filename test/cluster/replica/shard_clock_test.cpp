// The shard's time: begins at the wall clock or at what was applied, is pulled and never jumps, never goes back.
#include "cluster/replica/time/shard_clock.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

constexpr instant wall_start{1'700'000'000'000};

/// `passed` after the start, the wall clock having been at `wall_start` then, and moved by `moved` since.
clock_reading after(duration passed, duration moved = 0ms) { return {100s + passed, wall_start + passed + moved}; }

} // namespace

TEST_CASE("time begins at the wall clock, but not below what was applied") {
  shard_clock clock;
  clock.start(after(0s), wall_start - 10s);
  CHECK(clock.now(after(0s)) == wall_start);
  clock.start(after(0s), wall_start + 3s);
  CHECK(clock.now(after(0s)) == wall_start + 3s);
}

TEST_CASE("a difference is slewed at ten per cent, and never jumps") {
  shard_clock clock;
  clock.start(after(0s), {});
  CHECK(clock.now(after(1s, 10s)) == wall_start + 1100ms);
  CHECK(clock.now(after(2s, 10s)) == wall_start + 2200ms);
  CHECK(clock.now(after(3s, -10s)) == wall_start + 3100ms);
}

TEST_CASE("up to five seconds ahead of the clock is no alarm") {
  shard_clock clock;
  clock.start(after(0s), wall_start + 5s);
  CHECK(clock.ahead(after(0s)) == 0ms);
  CHECK(clock.now(after(1s)) == wall_start + 5900ms); // slewed as any difference
}

TEST_CASE("further ahead it is an alarm, and time runs at half speed until they meet") {
  shard_clock clock;
  clock.start(after(0s), wall_start + 20s);
  CHECK(clock.ahead(after(0s)) == 20s);
  CHECK(clock.now(after(0s)) == wall_start + 20s);
  CHECK(clock.now(after(500ms)) == wall_start + 20'250ms);
  for (auto t = 1s; t <= 39s; ++t) {
    CAPTURE(t.count());
    CHECK(clock.now(after(t)) == wall_start + 20s + duration(t) / 2);
    CHECK(clock.ahead(after(t)) == 20s - duration(t) / 2);
  }
  CHECK(clock.ahead(after(40s)) == 0ms);
  CHECK(clock.now(after(41s)) == wall_start + 41s); // and from then on at the speed of clocks
  CHECK(clock.now(after(42s)) == wall_start + 42s);
}

TEST_CASE("a long look away from an alarmed clock ends where the clocks met, not behind") {
  shard_clock clock;
  clock.start(after(0s), wall_start + 20s);
  CHECK(clock.now(after(1h)) == wall_start + 1h);
  CHECK(clock.ahead(after(1h)) == 0ms);
}

TEST_CASE("an alarmed clock does not jump with a wall clock that does") {
  shard_clock clock;
  clock.start(after(0s), wall_start + 20s);
  CHECK(clock.now(after(2s, 1h)) == wall_start + 22s);
  CHECK(clock.now(after(3s, 1h)) == wall_start + 23'100ms); // pulled as usual
}

TEST_CASE("a deadline is awaited twice as long while time runs at half speed") {
  shard_clock clock;
  clock.start(after(0s), wall_start + 20s);
  CHECK(clock.steady_at(wall_start + 23s, after(0s)) == 106s);
  CHECK(clock.now(after(6s)) == wall_start + 23s);
}
