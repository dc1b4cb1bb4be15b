// The dispatcher's rules for long polls. The partition simulation and test/actors/forwarding cover the others.
#include "cluster/routing/dispatch/dispatcher.hpp"
#include "cluster/routing/job.hpp"
#include "test/support/routing/partitioned_cluster.hpp"

#include <deque>
#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

/// The dispatcher of node 1. Node 2 leads all shards.
struct dispatch_fixture : partitioning::cluster_view, dispatching::environment {
  [[nodiscard]] partitioning::leader_location leader_of(shard_id) const override { return {leader, {}}; }
  [[nodiscard]] std::uint16_t machine_version() const override { return version; }
  dispatching::queue_entry& entry_of(const operation&) override { return entry; }
  [[nodiscard]] node_id known_leader(shard_id) const override { return leader; }
  [[nodiscard]] bool holds_replica(shard_id) const override { return true; }
  [[nodiscard]] node_id another_holder(shard_id, node_id, std::size_t) const override { return {}; }
  [[nodiscard]] std::uint32_t by_ref_above(const operation&, shard_id, node_id) const override { return 0; }
  void note_result(shard_id) override {}

  dispatching::request_number start(duration wait) {
    core.set_time(now);
    const auto number = core.start(std::make_shared<operation>(claim_operation(1, wait)), {});
    pass(0ms);
    return number;
  }
  void respond(dispatching::request_number number, errc code) {
    core.operation_returned(number, {leader, leader, {}}, partitioning::failure(code));
  }
  void pass(duration time) {
    now = now + time;
    core.set_time(now);
    core.tick();
    std::vector<dispatching::effect> effects;
    core.take_effects(effects);
    for (const auto& effect : effects) {
      if (const auto* const one = std::get_if<dispatching::forward_operation>(&effect)) sent.push_back(*one->op);
      if (const auto* const one = std::get_if<dispatching::finish_request>(&effect))
        failures.push_back(one->outcome->failed()->code);
    }
  }

  const node_id leader{2};
  std::uint16_t version = queue::version_supported;
  instant now{1};
  dispatching::queue_entry entry{.shard = {1}};
  dispatching::dispatcher core{{.self = {1}}, *this, *this};
  std::vector<operation> sent;
  std::vector<errc> failures;
};

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a lost long poll is resent with its retry id and its remaining time") {
  const auto poll = start(20s);
  pass(5s);
  core.call_lost(poll);
  pass(10ms);
  REQUIRE(sent.size() == 2);
  auto expected = sent[0].retry_id;
  CHECK(expected.gateway != 0);
  expected.again = true;
  CHECK(sent[1].retry_id == expected);
  CHECK(sent[1].wait.count() == 14'990);
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: before the upgrade is finalized, a long poll is resent without an id") {
  version = queue::version_poll_retry_ids - 1;
  core.call_lost(start(20s));
  pass(10ms);
  REQUIRE(sent.size() == 2);
  CHECK(sent[1].retry_id == queue::request_id{});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a long poll does not keep the replies to other commands") {
  start(20s);
  respond(start(0s), errc::busy);
  start(0s);
  CHECK(sent.back().retry_id.gateway != sent.front().retry_id.gateway);
  CHECK(sent.back().retry_id.answered_below == sent.back().retry_id.number);
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a poll whose number was closed gets a new one, unless it may have run") {
  const auto poll = start(120s);
  pass(90s);
  respond(poll, errc::session_lost);
  pass(10ms);
  REQUIRE(sent.size() == 2);
  CHECK(sent[1].retry_id.number > sent[0].retry_id.number);
  CHECK_FALSE(sent[1].retry_id.again);

  core.call_lost(poll);
  pass(100ms);
  respond(poll, errc::session_lost);
  pass(100ms);
  CHECK(sent.size() == 3);
  CHECK(failures == std::vector{errc::session_lost});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a poll for which no lane has room is not resent") {
  dispatching::request_number last = 0;
  for (std::size_t n = 0; n <= dispatching::retry_ids::lanes_max * dispatching::retry_ids::span_max; ++n) {
    sent.clear();
    last = start(20s);
  }
  CHECK(sent.back().retry_id.gateway == 0);
  core.call_lost(last);
  pass(100ms);
  CHECK(failures == std::vector{errc::unknown_outcome});
}

TEST_CASE("dispatch: idle polls do not block the lanes of a busy queue") {
  dispatching::retry_ids ids(1);
  const queue_ref busy{"acme", "busy"};
  std::deque<queue::request_id> idle;
  std::set<std::uint64_t> gateways;
  std::uint64_t kept_max = 0;
  for (int n = 0; n < 100'000; ++n) {
    if (n % 50 == 0) idle.push_back(ids.for_poll({"acme", "idle-" + std::to_string(n)}));
    if (idle.size() > 1000) {
      ids.release(idle.front());
      idle.pop_front();
    }
    const auto id = ids.for_poll(busy);
    gateways.insert({id.gateway, idle.back().gateway});
    kept_max = std::max(kept_max, id.number - id.answered_below);
    ids.note_poll(busy, true);
    ids.release(id);
  }
  CHECK_FALSE(gateways.contains(0));
  CHECK(gateways.size() < 70);
  CHECK(kept_max < dispatching::retry_ids::span_preferred);
}

} // namespace
} // namespace burrow::test
