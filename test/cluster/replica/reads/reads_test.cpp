#include "cluster/replica/reads.hpp"

#include "test/support/cluster/replica_part.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

struct read_bench : test::replica_part {
  void ask(std::uint64_t who) { reads.add({{who}, {{"acme", "jobs"}, queue::queue_stats{}}, false}); }
  /// Everything that was added has its index.
  void index() {
    reads.ask_core();
    for (const auto& r : in.core.take_output().reads) CHECK_FALSE(reads.indexed(r));
  }
  std::vector<std::uint64_t> answered() {
    std::vector<std::uint64_t> out;
    reads.begin_pass();
    for (auto next = reads.next_answer(); *next; next = reads.next_answer()) out.push_back((*next)->what.from.value);
    return out;
  }
  void load(const load_effect& what) {
    auto purpose = in.loads.finish(what.id);
    REQUIRE(purpose);
    auto& load = std::get<state_load>(*purpose);
    REQUIRE(load.into->add(load.items, read(what)).ok());
  }

  read_queue reads{in};
};

} // namespace

TEST_CASE("a read is answered when the index that the core says is applied, and not before") {
  read_bench b;
  b.ask(7);
  CHECK(b.answered().empty());
  b.index();
  const auto index = std::exchange(b.in.applied.index, {});
  CHECK(b.answered().empty());
  b.in.applied.index = index;
  CHECK(b.answered() == std::vector<std::uint64_t>{7});
  CHECK(b.reads.size() == 0);
}

TEST_CASE("a read that lacks something waits for its load, and others go on") {
  read_bench b;
  b.disk.set_not_here(1000);
  b.ask(1);
  b.index();
  CHECK(b.answered().empty());
  auto loads = b.take<load_effect>();
  REQUIRE(loads.size() == 1);
  CHECK(b.answered().empty()); // it is not tried again meanwhile
  CHECK(b.take<load_effect>().empty());
  b.disk.set_not_here(0);
  b.ask(2);
  b.index();
  CHECK(b.answered() == std::vector<std::uint64_t>{2});
  CHECK(b.in.loads.oldest_in_use() == loads[0].id);
  b.load(loads[0]);
  CHECK(b.answered() == std::vector<std::uint64_t>{1});
  CHECK_FALSE(b.in.loads.oldest_in_use());
}

TEST_CASE("only so many reads have something loaded at a time, the next when one of them is answered") {
  read_bench b;
  b.disk.set_not_here(1000);
  for (std::uint64_t n = 1; n <= limits::questions_loading_max + 2; ++n) b.ask(n);
  b.index();
  CHECK(b.answered().empty());
  const auto loads = b.take<load_effect>();
  REQUIRE(loads.size() == limits::questions_loading_max);
  CHECK(b.answered().empty());
  CHECK(b.take<load_effect>().empty());
  auto last = loads[0];
  std::vector<std::uint64_t> found;
  for (int rounds = 0; found.empty(); ++rounds) {
    REQUIRE(rounds < 10);
    b.load(last);
    found = b.answered();
    const auto more = b.take<load_effect>();
    if (!more.empty()) last = more[0];
  }
  // What the first has loaded is in memory now, for the two whose turn it is.
  const std::uint64_t most = limits::questions_loading_max;
  CHECK(found == std::vector<std::uint64_t>{1, most + 1, most + 2});
}

TEST_CASE("reads that are dropped are named in their order, and what was loaded for them is in use no more") {
  read_bench b;
  b.disk.set_not_here(1000);
  for (std::uint64_t n = 1; n <= 3; ++n) b.ask(n);
  b.index();
  CHECK(b.answered().empty());
  b.ask(4);
  const auto loads = b.take<load_effect>();
  CHECK(b.reads.drop_all() == std::vector<correlation_id>{{1}, {2}, {3}, {4}});
  CHECK_FALSE(b.in.loads.oldest_in_use());
  for (const auto& l : loads) CHECK_FALSE(b.in.loads.finish(l.id));
  CHECK(b.answered().empty());
}
