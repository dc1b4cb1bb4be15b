// A long poll that is resent to its leader returns the claim of its first copy.
#include "cluster/queue/types/version.hpp"
#include "test/support/actor/actor_nodes.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>
#include <prometheus/registry.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

/// Node 1 leads, and holds a long poll of node 0.
struct resent_poll_fixture {
  resent_poll_fixture() {
    n.all_believe(1);
    poll = n.take(0, jobs, 1, 20s);
    n.run(100ms);
  }
  void break_link() {
    n.network().cut(n.id(0), n.id(1));
    n.network().mend(n.id(0), n.id(1));
    n.run(200ms);
  }
  void check_claimed_once(std::uint64_t visible) {
    const auto* const reply = n.answer<queue::take_reply>(poll);
    REQUIRE(reply != nullptr);
    REQUIRE(reply->items.size() == 1);
    CHECK(reply->items.front().claims == 1);
    CHECK(poll->outcome->bodies.front().view() == "first");
    CHECK_FALSE(reply->replayed);
    CHECK(n.visible(1, jobs) == visible);
  }

  actor_nodes n{2};
  call_ptr poll;
};

TEST_CASE_FIXTURE(resent_poll_fixture, "resent polls: the response to the claim was lost") {
  n.network().watch = [](node_id from, node_id, const frame&) { return from != actor_nodes::id(1); };
  n.put(1, jobs, "first");
  n.run(10ms);
  n.put(1, jobs, "second");
  n.run(10ms);
  n.network().watch = nullptr;
  break_link();
  check_claimed_once(1);
}

TEST_CASE_FIXTURE(resent_poll_fixture, "resent polls: the leader keeps a claim whose response it could not send") {
  n.network().refuse = [](node_id from, node_id) { return from == actor_nodes::id(1); };
  n.put(1, jobs, "first");
  n.run(10ms);
  n.network().refuse = nullptr;
  break_link();
  check_claimed_once(0);
}

TEST_CASE_FIXTURE(resent_poll_fixture, "resent polls: the first copy is still held, because the leader was only slow") {
  n.net(0).lost(n.id(1), false);
  n.run(200ms);
  CHECK(n.world(1).metrics().waiters_now() == 2);
  n.put(1, jobs, "first");
  n.run(10ms);
  check_claimed_once(0);
}

TEST_CASE_FIXTURE(resent_poll_fixture, "resent polls: a copy whose link has ended claims nothing") {
  n.network().cut(n.id(0), n.id(1));
  n.run(10ms);
  CHECK(n.world(1).metrics().waiters_now() == 0);
  n.put(1, jobs, "first");
  n.run(100ms);
  CHECK(n.visible(1, jobs) == 1);
}

TEST_CASE_FIXTURE(resent_poll_fixture, "resent polls: a poll is served after its lane has been silent for a minute") {
  n.leave(0, poll);
  const queue_ref other = [&] {
    queue_ref name = n.queue_on(n.shard_of(jobs));
    REQUIRE(name != jobs);
    return name;
  }();
  poll = n.take(0, jobs, 1, 120s);
  const auto later = n.take(0, other, 1, 10s);
  n.run(2s);
  n.put(1, other, "x");
  n.run(70s);
  REQUIRE(n.answered(later));
  n.put(1, jobs, "first");
  n.run(100ms);
  check_claimed_once(0);
}

} // namespace
} // namespace burrow::test
