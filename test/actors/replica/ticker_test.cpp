// Who is woken, when, and that nothing happens when nobody waits.
#include "actors/replica/ticker_actor.hpp"
#include "test/support/actor/actor_world.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using burrow::test::actor_world;
using namespace std::chrono_literals;

namespace {

struct ticker_fixture {
  actor_world w{{.tree = false}};
  std::vector<duration> a, b;
  caf::actor ticker = spawn_ticker(w.system(), {[this] { return w.now(); }});
  caf::actor first = w.probe([this](tick_atom) { a.push_back(w.now().steady); });
  caf::actor second = w.probe([this](tick_atom) { b.push_back(w.now().steady); });
  ticker_fixture() { w.keep(ticker); }
  void wake(const caf::actor& who, duration in) { caf::anon_send(ticker, wake_at{w.now().steady + in, who}); }
};

} // namespace

TEST_CASE("a tick comes once, not before its time and a little later at most") {
  ticker_fixture f;
  const auto now = f.w.now().steady;
  f.wake(f.first, 333ms);
  f.wake(f.second, 20ms);
  f.w.run(2s);
  REQUIRE(f.a.size() == 1);
  REQUIRE(f.b.size() == 1);
  CHECK(f.a[0] >= now + 333ms);
  CHECK(f.a[0] <= now + 343ms);
  CHECK(f.b[0] >= now + 20ms);
  CHECK(f.b[0] <= now + 30ms);
}

TEST_CASE("the last word counts: later, earlier, or not any more") {
  ticker_fixture f;
  const auto now = f.w.now().steady;
  f.wake(f.first, 100ms);
  f.wake(f.first, 500ms);
  f.wake(f.second, 500ms);
  f.wake(f.second, 100ms);
  f.w.run(1s);
  REQUIRE(f.a.size() == 1);
  CHECK(f.a[0] >= now + 500ms);
  REQUIRE(f.b.size() == 1);
  CHECK(f.b[0] <= now + 110ms);
  f.wake(f.first, 100ms);
  caf::anon_send(f.ticker, wake_at{std::nullopt, f.first});
  f.w.run(1s);
  CHECK(f.a.size() == 1);
}

TEST_CASE("a time that has passed ticks at once") {
  ticker_fixture f;
  f.wake(f.first, -5s);
  f.w.settle();
  CHECK(f.a.size() == 1);
}

TEST_CASE("a distant tick needs one timer at a time, however many earlier ticks come and go") {
  ticker_fixture f;
  std::size_t clock_reads = 0; // two for each timer
  f.ticker = spawn_ticker(f.w.system(), {[&] { return ++clock_reads, f.w.now(); }});
  f.w.keep(f.ticker);
  f.wake(f.first, 10s);
  for (int i = 0; i < 50; ++i) {
    f.wake(f.second, 20ms);
    f.w.run(100ms);
  }
  clock_reads = 0;
  f.w.run(6s);
  CHECK(f.a.size() == 1);
  CHECK(f.b.size() == 50);
  CHECK(clock_reads <= 24);
}

TEST_CASE("ticks come within a second after the machine has slept") {
  ticker_fixture f;
  duration slept{0};
  f.ticker = spawn_ticker(f.w.system(), {[&] { return clock_reading{f.w.now().steady + slept, {}}; }});
  f.w.keep(f.ticker);
  f.wake(f.first, 5h);
  f.w.run(1s);
  slept = 8h;
  f.wake(f.second, slept + 100ms);
  f.w.run(1s);
  CHECK(f.a.size() == 1);
  CHECK(f.b.size() == 1);
}
