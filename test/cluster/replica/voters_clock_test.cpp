// The median of the voters' clocks, and a shard's time that goes by it.
#include "cluster/replica/time/voters_clock.hpp"

#include "cluster/replica/time/shard_clock.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

constexpr instant told_at_noon{1'700'000'000'000};
const raft::configuration three_voters{{{{1}, {1}}, {{2}, {2}}, {{3}, {3}}}, {}, {}};
clock_reading at(duration passed, duration off = 0ms) { return {100s + passed, told_at_noon + passed + off}; }

} // namespace

TEST_CASE("nobody knows the median before a majority has told its clocks") {
  voters_clock clocks;
  CHECK_FALSE(clocks.median(three_voters, {1}, at(0s)).has_value());
  clocks.heard({2}, told_at_noon + 10s, at(0s));
  CHECK(clocks.median(three_voters, {1}, at(0s)) == told_at_noon); // the lower one of two
  clocks.heard({3}, told_at_noon + 4s, at(0s));
  CHECK(clocks.median(three_voters, {1}, at(0s)) == told_at_noon + 4s);
}

TEST_CASE("one clock that jumps moves nothing, our own neither") {
  voters_clock clocks;
  clocks.heard({2}, told_at_noon, at(0s));
  clocks.heard({3}, told_at_noon + 1s, at(0s));
  CHECK(clocks.median(three_voters, {1}, at(1s, 1h)) == told_at_noon + 2s);
  CHECK(clocks.median(three_voters, {1}, at(1s, -1h)) == told_at_noon + 1s);
  clocks.heard({3}, told_at_noon + 9h, at(1s));
  CHECK(clocks.median(three_voters, {1}, at(1s)) == told_at_noon + 1s);
}

TEST_CASE("what was told long ago says nothing, and a stranger's clock does not count") {
  voters_clock clocks;
  clocks.heard({2}, told_at_noon, at(0s));
  clocks.heard({9}, told_at_noon, at(0s));
  CHECK(clocks.median(three_voters, {1}, at(5s)).has_value());
  CHECK_FALSE(clocks.median(three_voters, {1}, at(6s)).has_value());
}

TEST_CASE("the clock of a lone voter is its own") {
  const raft::configuration one{{{{1}, {1}}}, {}, {{{2}, {2}}}};
  CHECK(voters_clock().median(one, {1}, at(0s, 7s)) == told_at_noon + 7s);
}

TEST_CASE("while nobody knows the median, time runs on as it is") {
  shard_clock clock;
  clock.start(at(0s), {});
  CHECK(clock.now({103s, no_instant}) == told_at_noon + 3s);
  CHECK(clock.now(at(4s, 1h)) == told_at_noon + 4100ms); // and is pulled again when it is known
}
