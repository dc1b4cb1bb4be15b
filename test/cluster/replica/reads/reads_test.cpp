#include "cluster/replica/reads.hpp"

#include "test/support/cluster/replica_part.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

struct read_bench : test::replica_part {
  void ask(std::uint64_t who, const tenant_id& tenant = "acme") {
    reads.add({{who}, {{tenant, "jobs"}, queue::queue_stats{}}, false});
  }
  void list(std::uint64_t who, const tenant_id& tenant) {
    reads.add({{who}, {{tenant, "jobs"}, queue::list_messages{}}, true});
  }
  /// Hands a result with one body of 1 MiB to `bodies`.
  void load_body(std::uint64_t who, const tenant_id& tenant) {
    queue::message_answer found;
    auto& body = found.item.emplace().body;
    body.index = {who};
    body.size = limits::mib;
    CHECK_FALSE(bodies.add_to(answer_effect{{who}, queue::answer{found}, {}}, tenant, 0));
  }
  /// Everything that was added has its index.
  void index() {
    reads.ask_core();
    for (const auto& r : in.core.take_output().reads) CHECK(reads.indexed(r).empty());
  }
  std::vector<std::uint64_t> answered() {
    std::vector<std::uint64_t> out;
    reads.begin_turn();
    for (auto next = reads.next_answer(); *next; next = reads.next_answer()) out.push_back((*next)->what.from.value);
    return out;
  }
  void load(const load_effect& what) {
    auto purpose = in.loads.finish(what.id);
    REQUIRE(purpose);
    auto& load = std::get<state_load>(*purpose);
    REQUIRE(load.into->add(load.items, read(what)).ok());
  }

  response_bodies bodies{in};
  read_queue reads{in, bodies};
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
  for (std::uint64_t n = 1; n <= limits::tenant_questions_loading_max + 2; ++n) b.ask(n);
  b.index();
  CHECK(b.answered().empty());
  const auto loads = b.take<load_effect>();
  REQUIRE(loads.size() == limits::tenant_questions_loading_max);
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
  const std::uint64_t most = limits::tenant_questions_loading_max;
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

TEST_CASE("reads: a tenant that has all the reads that it may have leaves room for others") {
  read_bench b;
  const queue::query own{{"acme", "jobs"}, queue::look{}}, other{{"shop", "jobs"}, queue::look{}};
  for (std::uint64_t n = 1; n <= limits::questions_waiting_max / 2; ++n) {
    REQUIRE(b.reads.has_room_for(own));
    b.ask(n);
  }
  CHECK_FALSE(b.reads.has_room_for(own));
  CHECK(b.reads.has_room_for(other));
  b.index();
  CHECK_FALSE(b.answered().empty());
  CHECK(b.reads.has_room_for(own));
}

TEST_CASE("reads: tenants take turns, and a turn that has done enough is followed by a pause") {
  read_bench b;
  constexpr std::uint64_t flood = limits::read_turn_pairs_max, quiet = flood + 1, look = flood + 2;
  for (std::uint64_t n = 1; n <= flood; ++n) b.list(n, "acme");
  b.list(quiet, "shop");
  b.index();
  const auto first = b.answered();
  REQUIRE(first.size() > 2);
  CHECK(first.size() < flood / 2);
  CHECK(first[1] == quiet);
  CHECK(b.reads.wake() == b.in.now.steady);

  b.in.now.steady += duration{7}; // what that turn took
  b.ask(look);
  b.index();
  CHECK(b.answered() == std::vector<std::uint64_t>{look});
  CHECK(b.reads.pauses() == 1);
  std::size_t count = first.size();
  for (int turn = 0; turn < 100 && b.reads.wake(); ++turn) {
    b.in.now.steady = *b.reads.wake();
    count += b.answered().size();
  }
  CHECK(count == flood + 1);
  CHECK_FALSE(b.reads.wake());
}

TEST_CASE("reads: a tenant's loads leave the reader to others") {
  read_bench b;
  b.disk.set_not_here(1000);
  for (std::uint64_t n = 1; n <= 100; ++n) b.list(n, "acme");
  b.list(101, "shop");
  b.index();
  CHECK(b.answered().empty());
  CHECK(b.take<load_effect>().size() == limits::tenant_pages_loading_max + 1);
}

TEST_CASE("reads: a tenant's bodies go to the reader a few at a time, and its pages wait for them") {
  read_bench b;
  b.disk.set_not_here(1000);
  for (std::uint64_t n = 1; n <= 10; ++n) b.load_body(n, "acme");
  b.load_body(11, "shop");
  const auto loads = b.take<load_effect>();
  REQUIRE(loads.size() == 4 + 1);
  CHECK(b.bodies.pinned().size() == 11);
  b.disk.set_not_here(0);
  b.list(21, "acme");
  b.list(22, "shop");
  b.ask(23, "acme");
  b.index();
  CHECK(b.answered() == std::vector<std::uint64_t>{23, 22});

  static_cast<void>(b.bodies.loaded(std::get<body_load>(*b.in.loads.finish(loads[0].id)), b.read(loads[0])));
  CHECK(b.take<load_effect>().size() == 1);
  CHECK(b.bodies.drop_all().size() == 10);
  CHECK(b.answered() == std::vector<std::uint64_t>{21});
}
