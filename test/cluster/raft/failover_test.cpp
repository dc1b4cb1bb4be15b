// What a failing node costs a cluster of many groups, in virtual time with the settings as shipped:
// ticks of 50 ms, elections after 10 to 20 of them. Messages and disks take no time here; they add some milliseconds.
#include "test/support/cluster/raft_group.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>

using namespace burrow;
using namespace burrow::test;

namespace {

/// Ticks until every group accepts a write again after node 1 has stopped, which led a third of them.
std::uint32_t ticks_to_fail_over(std::size_t groups, bool asleep) {
  std::vector<std::unique_ptr<raft_group>> all;
  for (std::size_t i = 0; i < groups; ++i) {
    raft::raft_options o;
    o.seed = i * 100 + 1;
    all.push_back(std::make_unique<raft_group>(std::vector<std::uint64_t>{1, 2, 3}, std::vector<std::uint64_t>{}, o));
    all.back()->elect(i % 3 + 1);
    all.back()->tick_all(asleep ? 130 : 5 + static_cast<std::uint32_t>(i % 2)); // phases differ
  }
  for (auto& g : all) g->at(1).down = true;
  constexpr std::uint32_t noticed = 20; // membership takes a second to suspect
  for (std::uint32_t ticks = 0; ticks < 400; ++ticks) {
    std::size_t serving = 0;
    for (auto& g : all) {
      for (const std::uint64_t n : {2, 3}) {
        if (asleep && ticks == noticed) g->core(n).suspect({1});
      }
      g->tick_all(1);
      const auto leads = g->leader();
      if (leads > 1 && g->status(leads).committed == g->status(leads).last) ++serving;
    }
    if (serving == groups) return ticks;
  }
  return 400;
}

} // namespace

TEST_CASE("after a node has stopped, all of 64 groups accept writes again within 1.5 s, all of 256 within 3 s") {
  CHECK(ticks_to_fail_over(64, false) * 50 <= 1500);
  CHECK(ticks_to_fail_over(256, false) * 50 <= 3000);
}

TEST_CASE("asleep it takes as much longer as membership needs to notice") {
  CHECK(ticks_to_fail_over(64, true) * 50 <= 2500);
}

namespace {

/// Three that are awake, led by node 1 in its first term. Seeds draw other timeouts.
struct awake_group : raft_group {
  explicit awake_group(std::uint64_t seed) : raft_group({1, 2, 3}, {}, with(seed)) {
    elect(1);
    tick_all(4);
  }
  bool led_as_before() { return leader() == 1 && status(1).term.value == 1; }

private:
  static raft::raft_options with(std::uint64_t seed) {
    raft::raft_options o;
    o.seed = seed * 100;
    return o;
  }
};

} // namespace

TEST_CASE("a follower that is awake does not wait for a leader that membership suspects either") {
  std::uint32_t most = 0, sum = 0;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    awake_group g(seed);
    g.at(1).down = true;
    g.core(2).suspect({3}); // another node is no business of it
    g.core(2).suspect({1});
    g.core(3).suspect({1});
    std::uint32_t ticks = 0;
    for (; g.leader() < 2 && ticks < 40; ++ticks) g.tick_all(1);
    most = std::max(most, ticks);
    sum += ticks;
  }
  CHECK(most <= 12 + 20); // both may campaign in one tick here, and then it takes an ordinary election
  CHECK(sum / 50 <= 5);   // 250 ms
}

TEST_CASE("a leader that hears that it is suspected shows at once that it lives, and keeps its place") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    awake_group g(seed);
    g.core(2).suspect({1}); // wrongly
    g.core(3).suspect({1});
    g.core(1).wake_up();
    g.drain(1);
    g.deliver();
    g.tick_all(30);
    CHECK(g.led_as_before());
  }
}

TEST_CASE("one that suspects its leader alone deposes nobody") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    awake_group g(seed);
    g.cut_between(1, 3); // its stream is gone, and does not come back
    g.core(3).suspect({1});
    g.tick_all(60);
    CHECK(g.led_as_before());
  }
}
