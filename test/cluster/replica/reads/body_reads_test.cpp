// A replica serves bodies by reference, whatever its role, and a miss is no damage.
#include "cluster/replica/body_read_queue.hpp"
#include "test/support/cluster/replica_group.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::test;
using namespace std::chrono_literals;

namespace {

struct serving_group {
  serving_group() {
    REQUIRE(g.put("first", "first body") != nullptr);
    leader = g.leader();
    follower = leader % 3 + 1;
  }

  queue::body_ref insert(const std::string& name, const std::string& body) {
    REQUIRE(g.put(name, body) != nullptr);
    const auto asked = g.ask(leader, {{"acme", "jobs"}, queue::get_message{name}});
    g.run(200ms);
    return std::get<queue::message_answer>(*g.at(leader).answers.at(asked).outcome).item.value().body;
  }
  const bodies_effect* result_of(correlation_id read) {
    const auto found = g.at(follower).served.find(read);
    return found == g.at(follower).served.end() ? nullptr : &found->second;
  }

  replica_group g{3, 3};
  std::uint64_t leader = 0, follower = 0;
};

} // namespace

TEST_CASE_FIXTURE(serving_group, "every replica serves bodies by reference") {
  std::vector<queue::body_ref> refs;
  for (int i = 0; i < 6; ++i) refs.push_back(insert("m" + std::to_string(i), "body " + std::to_string(i)));
  for (std::uint64_t n = 1; n <= 3; ++n) {
    const auto read = g.read_bodies(n, refs);
    const auto& bodies = g.at(n).served.at(read).bodies;
    REQUIRE(bodies.size() == refs.size());
    for (std::size_t i = 0; i < refs.size(); ++i) CHECK(bodies[i].view() == "body " + std::to_string(i));
  }
}

TEST_CASE_FIXTURE(serving_group, "a leader leaves out only the bodies above the requested size") {
  insert("large", std::string(11, 'x'));
  const correlation_id from{1000};
  g.subject(leader).ask(g.now(g.at(leader)), {from, {{"acme", "jobs"}, queue::list_messages{}}, true, 10});
  g.run(200ms);
  const auto& bodies = g.at(leader).answers.at(from).bodies;
  REQUIRE(bodies.size() == 2);
  CHECK(bodies[0].view() == "first body");
  CHECK_FALSE(bodies[1].present());
}

TEST_CASE_FIXTURE(serving_group, "a body read that misses or does not match damages no replica") {
  const auto replaced = insert("m", "old");
  auto other_hash = insert("m", "new");
  ++other_hash.hash.low;
  g.run(2s);
  for (std::uint64_t n = 1; n <= 3; ++n) {
    const auto read = g.read_bodies(n, {replaced, other_hash});
    const auto& served = g.at(n).served.at(read);
    CHECK(served.problem == errc::ok);
    CHECK_FALSE(served.bodies.at(0).present());
    CHECK(g.at(n).damage.empty());
  }
}

TEST_CASE_FIXTURE(serving_group, "a body read waits until the follower has written the entry") {
  g.at(follower).hangs = true;
  const auto read = g.read_bodies(follower, {insert("m", "late")});
  g.run(100ms);
  CHECK(result_of(read) == nullptr);
  g.write_on(follower);
  REQUIRE(result_of(read) != nullptr);
  CHECK(result_of(read)->bodies.at(0).view() == "late");
}

TEST_CASE_FIXTURE(serving_group, "a body read fails if the follower stays behind or stops") {
  g.at(follower).hangs = true;
  const auto read = g.read_bodies(follower, {insert("m", "late")});
  SUBCASE("it stays behind") { g.run(body_read_queue::wait_max + 1ms); }
  SUBCASE("it stops") {
    g.subject(follower).drain(g.now(g.at(follower)));
    g.settle();
  }
  REQUIRE(result_of(read) != nullptr);
  CHECK(result_of(read)->problem == errc::unavailable);
  CHECK(g.at(follower).damage.empty());
}

TEST_CASE_FIXTURE(serving_group, "the number of waiting body reads is limited") {
  const queue::body_ref future{{1'000'000}, 0, 1, {}};
  for (std::size_t i = 0; i < limits::body_reads_waiting_max; ++i)
    g.subject(follower).read_bodies(g.now(g.at(follower)), {{1000 + i}, {future}});
  const auto read = g.read_bodies(follower, {future});
  REQUIRE(g.at(follower).served.size() == 1);
  CHECK(result_of(read)->problem == errc::busy);
}
