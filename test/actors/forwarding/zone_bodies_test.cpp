// Bodies from the requester's zone, through dispatchers, forward servers and replicas. The nodes' shards are separate
// groups of one, so the same insert on two nodes stands for a replicated one, and another insert for a divergent log.
#include "actors/forwarding/forward_codec.hpp"
#include "test/support/actor/actor_nodes.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::test;
using namespace std::chrono_literals;

namespace {

struct zoned_nodes {
  static constexpr std::size_t client = 0, neighbour = 1, leader = 2;

  zoned_nodes() {
    use_zone_replica(neighbour);
    n.network().watch = [this](node_id from, node_id to, const frame& f) {
      if (from == actor_nodes::id(leader)) leader_bytes += f.bytes.size();
      const auto request = decode_ask(f.bytes.view());
      if (!request || !std::holds_alternative<body_read>(request->what)) return true;
      ++body_reads;
      if (!holds_reads) return true;
      held.emplace_back(to, f.bytes.view());
      return false;
    };
  }

  void use_zone_replica(std::size_t node) {
    const std::vector voters{actor_nodes::id(node)};
    n.net(client).table().set_zone_voters(n.shard_of(jobs), voters);
  }
  void insert_on(std::size_t node, const std::string& body) {
    n.believes(node, actor_nodes::id(node));
    n.put(node, jobs, body);
    n.settle();
    n.all_believe(leader);
  }
  void replicate(const std::string& body) {
    for (const auto node : {client, neighbour, leader}) insert_on(node, body);
  }
  call_ptr with_bodies(operation_body what) {
    operation op;
    op.queue = jobs;
    op.what = std::move(what);
    op.want_bodies = true;
    return n.begin(client, std::move(op));
  }
  /// Passes the held reads on.
  void release_reads() {
    holds_reads = false;
    for (const auto& [to, bytes] : std::exchange(held, {}))
      n.net(to.value - 1).received(actor_nodes::id(client), bytes);
    n.settle();
  }
  void check_body(const call_ptr& one, const std::string& body) {
    REQUIRE(n.answered(one));
    REQUIRE(one->outcome->bodies.size() == 1);
    CHECK(one->outcome->bodies[0].view() == body);
  }
  std::size_t count(body_source from) { return n.net(client).metrics().bodies_now(from); }

  const std::string large = std::string(10'000, 'x');
  std::size_t leader_bytes = 0, body_reads = 0;
  bool holds_reads = false;
  std::vector<std::pair<node_id, std::string>> held;
  actor_nodes n{3};
};

} // namespace

TEST_CASE_FIXTURE(zoned_nodes, "a list, a get and a claim get a large body from their own zone") {
  SUBCASE("from a neighbour") {}
  SUBCASE("from this node") { use_zone_replica(client); }
  replicate(large);
  const auto list = with_bodies(queue::list_messages{});
  n.settle();
  check_body(list, large);
  const auto get = with_bodies(queue::get_message{n.answer<queue::messages_answer>(list)->items.at(0).shown_id()});
  const auto take = n.take(client, jobs);
  n.settle();
  check_body(get, large);
  check_body(take, large);
  CHECK(count(body_source::zone) == 3);
  CHECK(leader_bytes < large.size());
}

TEST_CASE_FIXTURE(zoned_nodes, "the leader's response has the body if it is small, deleted, or in the same zone") {
  auto body = large;
  queue::take take;
  take.hide = 30s;
  SUBCASE("small") { body.resize(512); }
  SUBCASE("deleted") { take.action = queue::take_action::remove; }
  SUBCASE("same zone") { use_zone_replica(leader); }
  replicate(body);
  const auto taken = with_bodies(take);
  n.settle();
  check_body(taken, body);
  CHECK(body_reads == 0);
  CHECK(count(body_source::leader) == 1);
}

TEST_CASE_FIXTURE(zoned_nodes, "the leader supplies the body if the zone's replica cannot, and does so at once next") {
  SUBCASE("it has other bytes") { insert_on(neighbour, std::string(large.size(), 'y')); }
  SUBCASE("it lags") {}
  SUBCASE("it is frozen") { n.network().silence(actor_nodes::id(client), actor_nodes::id(neighbour)); }
  SUBCASE("it is unreachable") { n.network().cut(actor_nodes::id(client), actor_nodes::id(neighbour)); }
  insert_on(leader, large);
  insert_on(leader, large);
  const auto first = n.take(client, jobs);
  n.run(100ms);
  check_body(first, large);
  CHECK(count(body_source::fallback) == 1);
  const auto second = n.take(client, jobs);
  n.settle();
  check_body(second, large);
  CHECK(count(body_source::leader) == 1);
  CHECK(n.world(neighbour).metrics().shards_damaged_now() == 0);
  n.run(5100ms);
  CHECK(n.net(client).flight_with(actor_nodes::id(neighbour))->count == 0);
}

TEST_CASE_FIXTURE(zoned_nodes, "a claim whose bodies no replica supplies is undone and made again") {
  duration wait{0};
  SUBCASE("with a retry id") {}
  SUBCASE("a long poll") { wait = 20s; }
  replicate(large);
  holds_reads = true;
  const auto take = n.take(client, jobs, 1, wait);
  n.run(4s);
  CHECK_FALSE(n.answered(take));
  n.run(1200ms);
  check_body(take, large);
  CHECK(n.answer<queue::take_reply>(take)->items.at(0).claims == 1);
  CHECK(n.visible(leader, jobs) == 0);
}

TEST_CASE_FIXTURE(zoned_nodes, "a request is run again if a message is deleted before its body is fetched") {
  insert_on(leader, large);
  insert_on(leader, large + "second");
  holds_reads = true;
  call_ptr request;
  SUBCASE("a claim") { request = n.take(client, jobs, 2); }
  SUBCASE("a list") { request = with_bodies(queue::list_messages{}); }
  n.run(100ms);
  queue::take pop;
  pop.action = queue::take_action::remove;
  pop.match_hidden = true;
  n.begin(leader, jobs, pop);
  n.run(2s); // its body is erased from the store
  CHECK_FALSE(n.answered(request));
  release_reads();
  n.run(50ms);
  check_body(request, large + "second");
}

TEST_CASE_FIXTURE(zoned_nodes, "a claim is undone if its client leaves while the bodies are fetched") {
  replicate(large);
  holds_reads = true;
  const auto take = n.take(client, jobs);
  n.settle();
  REQUIRE(n.visible(leader, jobs) == 0);
  n.leave(client, take);
  n.settle();
  SUBCASE("the fetch succeeds") { release_reads(); }
  SUBCASE("the fetch fails") { n.run(6500ms); }
  CHECK(n.visible(leader, jobs) == 1);
  CHECK_FALSE(n.answered(take));
}

TEST_CASE_FIXTURE(zoned_nodes, "the outcome is unknown if a claim can be neither completed nor undone") {
  insert_on(leader, large);
  holds_reads = true;
  const auto take = n.take(client, jobs);
  n.settle();
  n.network().cut(actor_nodes::id(client), actor_nodes::id(leader));
  n.run(9s); // the reads time out, and then the unclaim finds no leader
  CHECK(n.failure(take) == errc::unknown_outcome);
}

TEST_CASE_FIXTURE(zoned_nodes, "a long poll gets its body from the leader if leadership moves to its node") {
  n.all_believe(leader);
  const auto take = n.take(client, jobs, 1, 5s);
  n.run(100ms);
  n.all_believe(client);
  n.dethrone(leader, jobs);
  n.run(100ms);
  n.put(client, jobs, large);
  n.settle();
  check_body(take, large);
}

TEST_CASE_FIXTURE(zoned_nodes, "a node that passes a claim on leaves the fetch to the client's node") {
  use_zone_replica(client);
  replicate(large);
  n.believes(client, actor_nodes::id(neighbour));
  const auto take = n.take(client, jobs);
  n.settle();
  check_body(take, large);
  CHECK(count(body_source::zone) == 1);
  CHECK(leader_bytes < large.size());
}
