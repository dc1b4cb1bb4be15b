// When a partition's queue actor answers the watches of its own zone and of others.
#include "test/support/actor/partitioned_nodes.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

/// Sends operations straight to the partition that node 0 leads, so that no router adds watches of its own.
struct watched_partition {
  partitioned_nodes n;
  std::uint64_t revision = n.partition();

  call_ptr send(std::size_t node, operation_body what, duration wait = 0ms) {
    operation out;
    out.queue = jobs;
    out.what = std::move(what);
    out.wait = wait;
    out.shard = partitioned_nodes::led_by(0);
    out.layout_revision = revision;
    return n.begin(node, std::move(out));
  }
  call_ptr watch(std::size_t node, duration wait = 30s) {
    auto out = send(node, queue::look{}, wait);
    n.run(10ms);
    return out;
  }
  const queue::take_reply& take(std::size_t node, duration hide = 30s) {
    queue::take what;
    what.hide = hide;
    return n.await<queue::take_reply>(send(node, what));
  }
  [[nodiscard]] bool says_maybe(const call_ptr& one) const {
    const auto* const seen = n.answer<queue::look_answer>(one);
    return seen != nullptr && seen->maybe;
  }
};

} // namespace

TEST_CASE("watches: the own zone hears of a message at once, and others if it stays") {
  watched_partition p;
  const auto own = p.watch(0), other = p.watch(1);
  p.n.put_at(0);
  p.n.run(10ms);
  CHECK(p.says_maybe(own));
  CHECK_FALSE(p.n.answered(other));
  p.n.run(60ms);
  CHECK(p.says_maybe(other));
  CHECK(p.says_maybe(p.watch(2))); // it has been takeable for long enough
}

TEST_CASE("watches: other zones hear nothing while the own zone keeps up") {
  watched_partition p;
  REQUIRE(p.take(0).count == 0);
  const auto other = p.watch(1);
  for (int round = 0; round < 10; ++round) {
    p.n.put_at(0);
    p.n.run(20ms);
    REQUIRE(p.take(0).count == 1);
  }
  p.n.run(100ms);
  CHECK_FALSE(p.n.answered(other));
}

TEST_CASE("watches: without takes from the own zone, others hear of a message at once") {
  watched_partition p;
  REQUIRE(p.take(0).count == 0);
  p.n.run(1s);
  REQUIRE(p.take(2).count == 0);
  const auto other = p.watch(1);
  p.n.put_at(0);
  p.n.run(10ms);
  CHECK(p.says_maybe(other));
}

TEST_CASE("watches: a claim that expires is reported") {
  watched_partition p;
  p.n.put_at(0);
  REQUIRE(p.take(0, 1s).count == 1);
  const auto own = p.watch(0);
  p.n.run(900ms);
  CHECK_FALSE(p.n.answered(own));
  p.n.run(400ms);
  CHECK(p.says_maybe(own));
}

TEST_CASE("watches: one that sees nothing says so when its time runs out") {
  watched_partition p;
  const auto other = p.watch(1, 100ms);
  CHECK_FALSE(p.n.await<queue::look_answer>(other).maybe);
  CHECK(p.n.sum_of(&actor_metrics::watches_now) == 0);
}

TEST_CASE("watches: none outlives its revision") {
  watched_partition p;
  const auto own = p.watch(0), other = p.watch(1);
  queue::configure change;
  change.action = queue::configure_action::merge;
  change.to.values.labels = {{"team", "a"}};
  p.n.await<queue::settings_reply>(p.n.begin(0, jobs, change));
  p.n.run(10ms);
  // The dispatcher does not route again what names its shard, so it reports the mismatch as an error.
  CHECK(p.n.failure(own) == errc::busy);
  CHECK(p.n.failure(other) == errc::busy);
}

} // namespace burrow::test
