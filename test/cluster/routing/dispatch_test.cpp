// The dispatcher's rules for long polls. The partition simulation and test/actors/forwarding cover the others.
#include "cluster/queue/types/machine_limits.hpp"
#include "cluster/routing/dispatch/dispatcher.hpp"
#include "cluster/routing/job.hpp"
#include "cluster/routing/operation_rules.hpp"
#include "test/support/routing/partitioned_cluster.hpp"

#include <deque>
#include <doctest/doctest.h>
#include <set>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

/// The dispatcher of node 1. Node 2 leads all shards.
struct dispatch_fixture : partitioning::cluster_view, dispatching::environment {
  [[nodiscard]] partitioning::leader_location leader_of(shard_id) const override { return {leader, {}}; }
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
  dispatching::request_number start_list(duration wait) {
    auto list = std::make_shared<operation>(claim_operation(1, wait));
    list->what = queue::list_messages{};
    core.set_time(now);
    const auto number = core.start(std::move(list), {});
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
    core.run_router();
    std::vector<dispatching::effect> effects;
    core.take_effects(effects);
    for (const auto& effect : effects) {
      if (const auto* const one = std::get_if<dispatching::forward_operation>(&effect)) {
        sent.push_back(*one->op);
        sent_numbers.push_back(one->number);
      }
      if (const auto* const one = std::get_if<dispatching::finish_request>(&effect)) record(*one->outcome);
      if (std::holds_alternative<dispatching::end_wait_remote>(effect)) ++ended_waits;
      if (std::holds_alternative<dispatching::withdraw_remote>(effect)) ++withdrawals;
    }
  }
  void record(const operation_result& outcome) {
    if (const error* const why = outcome.failed())
      failures.push_back(why->code);
    else
      taken_counts.push_back(messages_in(outcome).size());
  }
  void respond_with_claim(dispatching::request_number number) {
    auto outcome = std::make_shared<operation_result>();
    auto& reply = outcome->what.emplace<queue::take_reply>();
    reply.count = 1;
    auto& message = reply.items.emplace_back();
    message.place = {1};
    message.claim = {1};
    message.claimed = true;
    core.operation_returned(number, {leader, leader, {}}, outcome);
    pass(0ms);
  }
  /// Runs a claim that gets one message from each of two partitions.
  void scan_two_partitions() {
    auto scan = std::make_shared<operation>(claim_operation(2, 0s));
    std::get<queue::take>(scan->what).match_hidden = true;
    const std::size_t first = sent.size();
    static_cast<void>(core.start(scan, {}));
    pass(0ms);
    for (std::size_t part = first; part < std::min(sent.size(), first + 10); ++part) {
      auto outcome = std::make_shared<operation_result>();
      if (sent[part].layout_revision == 0) {
        outcome->what = queue::layout_mismatch{errc::moved, {.shards = {{1}, {2}}, .keyed = 2, .revision = 1}};
      } else if (is_read(sent[part])) {
        outcome->what = queue::look_answer{.maybe = true, .queue_exists = true, .next_visible = no_instant};
      } else {
        respond_with_claim(sent_numbers[part]);
        continue;
      }
      core.operation_returned(sent_numbers[part], {leader, leader, {}}, outcome);
      pass(0ms);
    }
  }
  void drain() {
    core.drain();
    pass(0ms);
  }

  const node_id leader{2};
  instant now{1};
  dispatching::queue_entry entry{.shard = {1}};
  dispatching::dispatcher core{{.self = {1}}, *this, *this};
  std::vector<operation> sent;
  std::vector<dispatching::request_number> sent_numbers;
  std::vector<errc> failures;
  std::vector<std::size_t> taken_counts;
  int ended_waits = 0, withdrawals = 0;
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

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a long poll does not keep the replies to other commands") {
  start(20s);
  respond(start(0s), errc::busy);
  start(0s);
  CHECK(sent.back().retry_id.gateway != sent.front().retry_id.gateway);
  CHECK(sent.back().retry_id.answered_below == sent.back().retry_id.number);
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: thousands of open commands fit into the replies that a shard keeps") {
  std::deque<dispatching::request_number> open;
  for (int n = 0; n < 12'000; ++n) {
    open.push_back(start(0s));
    if (open.size() <= 3000) continue;
    respond(open[1], errc::busy); // the first one stays open
    open.erase(open.begin() + 1);
  }
  std::set<std::uint64_t> gateways;
  std::uint64_t kept_max = 0;
  for (const auto& op : sent) {
    gateways.insert(op.retry_id.gateway);
    kept_max = std::max(kept_max, op.retry_id.number - op.retry_id.answered_below);
  }
  CHECK(kept_max < limits::gateway_replies_max / 2);
  CHECK_FALSE(gateways.contains(0));
  CHECK(gateways.size() <= 8);
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: an open command does not keep the replies of another shard") {
  start(0s);
  entry.shard = {2};
  respond(start(0s), errc::busy);
  start(0s);
  CHECK(sent.back().retry_id.answered_below == sent.back().retry_id.number);
}

TEST_CASE("dispatch: a shard gets a limited number of sequences, and each number once") {
  using dispatching::retry_ids;
  retry_ids ids(1);
  std::set<std::uint64_t> gateways;
  std::set<std::pair<std::uint64_t, std::uint64_t>> given;
  const auto count = 2 * retry_ids::sequences_per_shard_max * retry_ids::span_max;
  for (std::size_t n = 0; n < count; ++n) {
    const auto id = ids.for_command({1});
    gateways.insert(id.gateway);
    given.emplace(id.gateway, id.number);
  }
  CHECK(gateways.size() == retry_ids::sequences_per_shard_max);
  CHECK(given.size() == count);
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

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a stop delivers the reply of the leader") {
  const auto poll = start(20s);
  drain();
  CHECK(ended_waits == 1);
  CHECK(taken_counts.empty());
  respond_with_claim(poll);
  CHECK(taken_counts == std::vector<std::size_t>{1});
  CHECK(withdrawals == 0);
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a stop reports an unknown outcome, and undoes the late claim") {
  const auto poll = start(20s);
  drain();
  pass(1999ms);
  CHECK(failures.empty());
  pass(1ms);
  CHECK(failures == std::vector{errc::unknown_outcome});
  CHECK(withdrawals == 1);
  CHECK_FALSE(core.has_open_undos());
  respond_with_claim(poll);
  CHECK(std::holds_alternative<queue::unclaim>(sent.back().what));
  CHECK(core.has_open_undos());
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a stop ends a take at once if no leader has received it") {
  const auto before = start(20s), after = start(20s);
  respond(before, errc::not_leader);
  drain();
  CHECK(taken_counts == std::vector<std::size_t>{0});
  respond(after, errc::not_leader);
  pass(0ms);
  CHECK(taken_counts == std::vector<std::size_t>{0, 0});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a stop resends a lost claim, which may have run") {
  const auto poll = start(20s);
  core.call_lost(poll);
  drain();
  pass(10ms);
  REQUIRE(sent.size() == 2);
  CHECK(sent[1].wait.count() == 0);
  respond_with_claim(poll);
  CHECK(taken_counts == std::vector<std::size_t>{1});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: at a stop, a resent claim that finds nothing has an unknown outcome") {
  const auto poll = start(20s);
  core.call_lost(poll);
  pass(10ms);
  drain();
  core.operation_returned(poll, {leader, leader, {}}, std::make_shared<operation_result>(empty_result(sent[1], true)));
  pass(0ms);
  CHECK(failures == std::vector{errc::unknown_outcome});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a stop delivers the page that the leader has for a waiting list") {
  const auto list = start_list(20s);
  drain();
  CHECK(ended_waits == 1);
  CHECK(taken_counts.empty());
  auto page = std::make_shared<operation_result>();
  page->what.emplace<queue::messages_answer>().items.emplace_back();
  core.operation_returned(list, {leader, leader, {}}, page);
  pass(0ms);
  CHECK(taken_counts == std::vector<std::size_t>{1});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: at a stop, a list that finds no leader fails instead of being empty") {
  const auto before = start_list(20s), after = start_list(20s);
  respond(before, errc::not_leader);
  drain();
  respond(after, errc::not_leader);
  pass(10ms);
  REQUIRE(sent.size() == 4);
  CHECK(sent[2].wait.count() == 0);
  CHECK(sent[3].wait.count() == 0);
  pass(2s);
  CHECK(taken_counts.empty());
  CHECK(failures == std::vector{errc::unavailable, errc::unavailable});
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: a poll that was passed on stops waiting when its sender's link ends") {
  core.set_time(now);
  const auto poll = core.start(std::make_shared<operation>(claim_operation(1, 20s)), {}, {1, node_id{3}, 50s});
  core.disconnect(poll, nullptr);
  pass(0ms);
  CHECK(ended_waits == 1);
  CHECK(withdrawals == 0);
}

TEST_CASE_FIXTURE(dispatch_fixture, "dispatch: claims that visit several partitions do not fill the lanes of polls") {
  std::set<std::uint64_t> idle_lanes;
  for (int round = 0; round < 5; ++round) {
    auto idle = std::make_shared<operation>(claim_operation(1, 20s));
    idle->queue.queue = "idle";
    static_cast<void>(core.start(idle, {}));
    pass(0ms);
    idle_lanes.insert(sent.back().retry_id.gateway);
    for (int scan = 0; scan < 20; ++scan) scan_two_partitions();
  }
  CHECK(taken_counts == std::vector<std::size_t>(100, 2));
  CHECK(idle_lanes.size() == 1);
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
