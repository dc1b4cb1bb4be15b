#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/routing/operation_rules.hpp"
#include "cluster/routing/reads/ready_set.hpp"
#include "test/cluster/routing/reads/reads_fixture.hpp"
#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

struct takes_fixture : reads_fixture {
  static operation keyed_claim(const std::string& key) {
    operation whole = claim_operation(1);
    take_in(whole).idempotency_key = key;
    return whole;
  }
  void delete_queue(partitioned_cluster::dispatcher& by) {
    queue::configure removal;
    removal.action = queue::configure_action::forget;
    removal.deletes_queue = true;
    static_cast<void>(cluster.run_body(by, removal));
  }
  [[nodiscard]] std::ptrdiff_t watches_sent_to(shard_id shard) const {
    return std::ranges::count_if(cluster.sent, [&](const operation& part) {
      return part.shard == shard && part.wait > 0ms && std::holds_alternative<queue::look>(part.what);
    });
  }
};

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a short poll finds a message in any partition") {
  for (const shard_id shard : shards) {
    const std::string text = std::to_string(shard.value);
    put(shard, text);
    const auto outcome = run(claim_operation(10));
    CHECK(bodies_of(outcome) == texts{text});
    CHECK(outcome.shard_of(0) == shard);
  }
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: empty polls log nothing, and their watches end") {
  const auto entries = cluster.entries;
  CHECK(taken(run(claim_operation(1))).count == 0);
  const instant before = cluster.now();
  CHECK(taken(run(claim_operation(1, 2s))).count == 0);
  CHECK((cluster.now() - before).count() == 2000);
  CHECK(cluster.entries == entries);
  CHECK(cluster.held_parts() == shards.size());
  cluster.pass(11s);
  CHECK(cluster.held_parts() == 0);
  CHECK(here.next_deadline() == no_instant);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: an empty poll tells whether the queue has hidden messages") {
  CHECK_FALSE(taken(run(claim_operation(1))).queue_exists);
  put(shards[4], "x");
  CHECK(taken(run(claim_operation(1))).count == 1);
  CHECK(taken(run(claim_operation(1))).queue_exists);
  CHECK(taken(run(claim_operation(1, 1s))).queue_exists);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a short poll prefers its own zone") {
  put(shard_in("b"), "b");
  put(shard_in("c"), "c");
  put(shard_in("a"), "a");
  CHECK(bodies_of(run(claim_operation(1))) == texts{"a"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a partition without a leader fails only a poll that finds nothing") {
  cluster.leaders.erase(shards[2]);
  CHECK(code_of(run(claim_operation(1))) == errc::not_leader);
  CHECK(code_of(run(claim_operation(1, 1s))) == errc::not_leader);
  put(shards[5], "x");
  CHECK(bodies_of(run(claim_operation(1))) == texts{"x"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a take of unknown outcome goes nowhere else") {
  fill(1);
  cluster.fault_for = [](const operation& part) -> std::optional<partitioned_cluster::fault> {
    if (!std::holds_alternative<queue::take>(part.what)) return std::nullopt;
    return partitioned_cluster::fault{errc::unknown_outcome, true};
  };
  const auto entries = cluster.entries;
  CHECK(code_of(run(claim_operation(1))) == errc::unknown_outcome);
  CHECK(cluster.entries == entries + 1);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: one message wakes the longest-waiting take and no other") {
  const auto first = begin(claim_operation(1, 20s));
  const auto second = begin(claim_operation(1, 20s));
  CHECK(cluster.waiters.size() == 2);
  CHECK(cluster.held_parts() == shards.size());
  put(shard_in("c"), "x");
  const auto entries = cluster.entries;
  cluster.pass(100ms);
  CHECK(bodies_of(result_of(first)) == texts{"x"});
  CHECK_FALSE(is_finished(second));
  CHECK(cluster.entries == entries + 1);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a backlog wakes all long polls") {
  std::vector<partitioning::request_number> requests;
  for (int i = 0; i < 40; ++i) requests.push_back(begin(claim_operation(1, 20s)));
  for (int i = 0; i < 40; ++i) put(shards[3], std::to_string(i));
  cluster.settle();
  for (const auto request : requests) CHECK(taken(result_of(request)).count == 1);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a long poll outlasts its watches and gets an expired claim") {
  put(shards[1], "x");
  operation slow = claim_operation(1);
  take_in(slow).hide = 45s;
  REQUIRE(taken(run(slow)).count == 1);
  const instant before = cluster.now();
  CHECK(bodies_of(run(claim_operation(1, 60s))) == texts{"x"});
  CHECK((cluster.now() - before).count() <= 45'100);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a local backlog does not starve another zone") {
  for (int i = 0; i < 300; ++i) put(shard_in("a"), std::to_string(i));
  for (int i = 0; i < 10; ++i) REQUIRE(taken(run(claim_operation(1))).count == 1);
  put(shard_in("b"), "far");
  texts got;
  for (int i = 0; i < 4; ++i) got.push_back(bodies_of(run(claim_operation(1))).at(0));
  CHECK(std::ranges::count(got, "far") == 1);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a watch is renewed after a change of leader and after an error") {
  const auto request = begin(claim_operation(1, 20s));
  const shard_id shard = shards[2];
  cluster.pass(1s);
  CHECK(watches_sent_to(shard) == 1);
  cluster.leaders[shard].node = node_id{99};
  cluster.pass(300ms);
  CHECK(watches_sent_to(shard) == 2);
  CHECK(cluster.held_parts() == shards.size());

  const auto leader = cluster.leaders.at(shard);
  cluster.leaders.erase(shard);
  cluster.pass(1s);
  CHECK(watches_sent_to(shard) <= 13);
  cluster.leaders[shard] = leader;
  put(shard, "x");
  cluster.pass(200ms);
  CHECK(bodies_of(result_of(request)) == texts{"x"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a long poll finds a message while its watches are refused") {
  cluster.fault_for = [](const operation& part) -> std::optional<partitioned_cluster::fault> {
    if (part.wait == 0ms) return std::nullopt;
    return partitioned_cluster::fault{errc::too_many_waiters};
  };
  const auto request = begin(claim_operation(1, 20s));
  cluster.pass(1s);
  put(shards[2], "x");
  cluster.pass(500ms);
  REQUIRE(cluster.result_of(request));
  CHECK(bodies_of(result_of(request)) == texts{"x"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a long poll covers partitions that are added meanwhile") {
  const auto request = begin(claim_operation(1, 20s));
  grow_to(8, &cluster.add_dispatcher("b"));
  put(shards[7], "x");
  cluster.pass(200ms);
  CHECK(bodies_of(result_of(request)) == texts{"x"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a dispatcher without the layout is not falsely empty") {
  put(shards[5], "x");
  CHECK(bodies_of(cluster.run(cluster.add_dispatcher("b"), claim_operation(1))) == texts{"x"});
  grow_to(8, &cluster.add_dispatcher("c"));
  put(shards[7], "y");
  CHECK(bodies_of(run(claim_operation(1))) == texts{"y"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a retry with a key gets the same claim through any dispatcher") {
  put(shard_in("a"), "first");
  const auto original = run(keyed_claim("k"));
  fill(2);
  for (const char* zone : {"a", "b", "c"}) {
    const auto retry = cluster.run(cluster.add_dispatcher(zone), keyed_claim("k"));
    CHECK(taken(retry).replayed);
    CHECK(bodies_of(retry) == texts{"first"});
    CHECK(retry.shard == original.shard);
  }
  CHECK_FALSE(taken(run(keyed_claim("other"))).replayed);
  cluster.leaders.erase(original.shard);
  CHECK(code_of(run(keyed_claim("k"))) == errc::not_leader);
}

TEST_CASE_FIXTURE(takes_fixture,
                  "partition takes: with a partition down, new keys are served and no key claims twice") {
  fill(3);
  const auto original = run(keyed_claim("first"));
  const auto location = cluster.leaders.extract(original.shard);
  auto& other = cluster.add_dispatcher("b");
  if (original.shard == cluster.home()) cluster.leaders.emplace(location.key(), location.mapped());
  static_cast<void>(cluster.run_body(other, queue::queue_stats{})); // it learns the layout from the home
  cluster.leaders.erase(original.shard);

  const auto second = run(keyed_claim("second"));
  CHECK(bodies_of(second).size() == 1);
  operation waiting = keyed_claim("third");
  waiting.wait = 20s;
  CHECK(bodies_of(run(waiting)).size() == 1);
  CHECK(code_of(run(keyed_claim("first"))) == errc::not_leader);
  CHECK(code_of(cluster.run(other, keyed_claim("first"))) == errc::not_leader);
  CHECK(bodies_of(cluster.run(other, keyed_claim("second"))) == bodies_of(second));

  // The partition that was down returns, and the one of the second claim fails.
  cluster.leaders.emplace(location.key(), location.mapped());
  cluster.leaders.erase(second.shard);
  CHECK(bodies_of(run(keyed_claim("first"))) == bodies_of(original));
  CHECK(code_of(run(keyed_claim("second"))) == errc::not_leader);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a key is refused if its note could be in a missing partition") {
  fill(1);
  cluster.leaders.erase(shards[1]);
  cluster.leaders.erase(shards[2]);
  CHECK(code_of(run(keyed_claim("two are down"))) == errc::not_leader);
}

TEST_CASE("partition takes: a missing note proves nothing for one window after growth from two partitions") {
  routed_queue grown(2);
  grown.insert(grown.own, {{"a", grown.key_in(1)}});
  CHECK(grown.run(grown.own, takes_fixture::keyed_claim("before")).shard == grown.shard(1));
  grown.configure(grown.own, partitions_change(3));
  grown.leaders.erase(grown.shard(1));
  grown.run_at(grown.shard(2), insert_operation({{"b"}}));
  CHECK(routed_queue::error_code(grown.run(grown.own, takes_fixture::keyed_claim("before"))) == errc::not_leader);
  grown.pass(std::chrono::seconds(limits::dedupe_window_default_s));
  CHECK(grown.run(grown.own, takes_fixture::keyed_claim("later")).bodies.size() == 1);
}

TEST_CASE("partition takes: a queue that has always kept notes serves new keys after growth") {
  routed_queue grown(3);
  grown.insert(grown.own, {{"a", grown.key_in(0)}});
  CHECK(grown.run(grown.own, takes_fixture::keyed_claim("before")).shard == grown.shard(0));
  grown.configure(grown.own, partitions_change(4));
  grown.leaders.erase(grown.shard(1));
  grown.run_at(grown.shard(2), insert_operation({{"b"}}));
  CHECK(grown.run(grown.own, takes_fixture::keyed_claim("later")).bodies.size() == 1);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a key claims only after its note is stored") {
  put(shards[2], "x");
  std::size_t failures = shards.size() - 1;
  cluster.fault_for = [&](const operation& part) -> std::optional<partitioned_cluster::fault> {
    if (!is_claim_note(part) || failures == 0) return std::nullopt;
    --failures;
    return partitioned_cluster::fault{errc::unknown_outcome};
  };
  CHECK(code_of(run(keyed_claim("k"))) == errc::not_leader);
  failures = shards.size() - 2;
  CHECK(bodies_of(run(keyed_claim("k"))) == texts{"x"});

  const auto entries = cluster.entries;
  cluster.pass(11s);
  CHECK(taken(run(keyed_claim("empty"))).count == 0);
  CHECK(cluster.entries == entries);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: lifo is refused only by a layout that the home confirms") {
  operation lifo = claim_operation(1);
  take_in(lifo).order = queue::take_order::lifo;
  delete_queue(cluster.add_dispatcher("b"));
  put(cluster.home(), "old");
  put(cluster.home(), "new");
  auto location = cluster.leaders.extract(cluster.home());
  CHECK(code_of(run(lifo)) == errc::not_leader);
  cluster.leaders.insert(std::move(location));
  CHECK(bodies_of(run(lifo)) == texts{"new"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a deletion that another node has completed refuses nothing") {
  auto location = cluster.leaders.extract(shards[3]);
  delete_queue(here);
  CHECK(code_of(run(claim_operation(1))) == errc::busy);
  cluster.settle();
  cluster.leaders.insert(std::move(location));
  static_cast<void>(cluster.run_body(cluster.add_dispatcher("b"), queue::queue_stats{}));
  cluster.settle();
  put(cluster.home(), "x");
  CHECK(bodies_of(run(claim_operation(1))) == texts{"x"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a withdrawn take claims nothing, or reports what it claimed") {
  const auto held = begin(claim_operation(1, 20s));
  cluster.withdraw(here, held);
  CHECK(taken(result_of(held)).count == 0);
  CHECK(cluster.waiters.empty());

  put(shards[3], "x");
  cluster.settle();
  const auto in_flight = cluster.submit(here, claim_operation(1));
  cluster.withdraw(here, in_flight);
  CHECK_FALSE(is_finished(in_flight));
  cluster.settle();
  CHECK(taken(result_of(in_flight)).count == 1);
  CHECK(result_of(in_flight).shard == shards[3]);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a held take whose client has left is passed over") {
  operation left = claim_operation(1, 20s);
  begin(left);
  const auto next = begin(claim_operation(1, 20s));
  left.client->gone = true;
  put(shards[1], "x");
  cluster.settle();
  CHECK(bodies_of(result_of(next)) == texts{"x"});
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a drain ends long polls and watches") {
  const auto held = begin(claim_operation(1, 20s));
  cluster.drain(here);
  CHECK(taken(result_of(held)).count == 0);
  CHECK(cluster.held_parts() == 0);
  CHECK(is_finished(begin(claim_operation(1, 20s))));
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a long poll at max_claimed does not spin") {
  put(shards[1], "x");
  put(shards[1], "y");
  operation limited = claim_operation(1, 60s);
  take_in(limited).fallback.claimed_max = 1;
  REQUIRE(taken(run(limited)).count == 1);
  const auto request = begin(limited);
  cluster.pass(10s);
  CHECK_FALSE(is_finished(request));
  CHECK(watches_sent_to(shards[1]) <= 50);
  cluster.pass(20'300ms);
  CHECK(taken(result_of(request)).count == 1);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a long poll does not outlive its queue") {
  const auto request = begin(claim_operation(1, 20s));
  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  REQUIRE(code_of(cluster.run_body(cluster.add_dispatcher("b"), deletion)) == errc::ok);
  cluster.pass(200ms);
  CHECK(is_finished(request));
  CHECK(cluster.held_parts() == 0);
}

TEST_CASE_FIXTURE(takes_fixture, "partition takes: a pause and lifo are refused") {
  operation lifo = claim_operation(1);
  take_in(lifo).order = queue::take_order::lifo;
  CHECK(code_of(run(lifo)) == errc::invalid_parameter);

  queue::configure pause;
  pause.action = queue::configure_action::merge;
  pause.to.named = queue::bit_of(queue::setting::pause_take);
  pause.to.values.rules.pause_take = true;
  REQUIRE(code_of(cluster.run_body(here, pause)) == errc::ok);
  CHECK(taken(run(claim_operation(1))).problem == errc::queue_paused);
  CHECK(taken(run(claim_operation(1, 20s))).problem == errc::queue_paused);
}

TEST_CASE("partition takes: a partition that does not respond gets no more than its share") {
  const shard_id stuck{1}, healthy{2};
  partitioning::ready_set ready;
  ready.assign({stuck, healthy}, 0);
  int sent_to_stuck = 0;
  for (int i = 0; i < 20; ++i) {
    const shard_id picked = ready.pick([](shard_id) { return true; }).value_or(shard_id{});
    ready.take_sent(picked);
    if (picked == healthy) ready.take_returned(picked);
    sent_to_stuck += picked == stuck ? 1 : 0;
  }
  CHECK(sent_to_stuck == 1);
}

} // namespace
} // namespace burrow::test
