#include "cluster/queue/types/compat/settings_guard.hpp"
#include "cluster/routing/inserts/free_choice.hpp"
#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

queue::insert& insert_in(operation& what) { return std::get<queue::insert>(what.what); }

TEST_CASE("routing: a queue with one partition bypasses the router") {
  routed_queue q(1);
  q.insert(q.own, {{"one"}, {"two", "group"}});
  CHECK(q.sent.empty());
  CHECK(q.own.known_layouts() == 0);
  CHECK(q.bodies_at(q.home()) == body_list{"one", "two"});
}

TEST_CASE("routing: the key is the group, then the name, the producer and the idempotency key") {
  // Stored messages depend on these partitions.
  routed_queue q;
  const auto partition_of = [&](const std::string& group, const std::string& name, std::uint64_t sequence) {
    auto what = insert_operation({{"body", group, name}});
    insert_in(what).items[0].attributes.producer = "d";
    insert_in(what).items[0].sequence = sequence;
    insert_in(what).idempotency_key = "b";
    return q.layout().index_of(q.run(q.own, what).shard_of(0)).value();
  };
  CHECK(partition_of("orders", "inv-1", 1) == 3);
  CHECK(partition_of("customer-17", "inv-1", 1) == 0);
  CHECK(partition_of("", "inv-1", 1) == 1);
  CHECK(partition_of("", "", 1) == 4);
  CHECK(partition_of("", "", 0) == 5);
}

TEST_CASE("routing: a batch is split by partition and joined in order, at a dispatcher that knows no layout") {
  routed_queue q;
  const auto x = q.key_in(1), y = q.key_in(4);
  auto what = insert_operation({{"x1", x, "n0"}, {"y1", y, "n1"}, {"bad"}, {"x2", x, "n3"}, {"y2", y, "n4"}});
  insert_in(what).items[2].refused = errc::body_too_large;
  auto& fresh = q.add_dispatcher("b");
  const auto reply = routed_queue::expect<queue::insert_reply>(q.run(fresh, what));
  REQUIRE(reply.items.size() == 5);
  for (const std::size_t n : {0U, 1U, 3U, 4U}) CHECK(reply.items[n].name == "n" + std::to_string(n));
  CHECK(reply.items[2].problem == errc::body_too_large);
  CHECK(reply.problem == errc::ok);
  CHECK(q.bodies_at(q.shard(1)) == body_list{"x1", "x2"});
  CHECK(q.bodies_at(q.shard(4)) == body_list{"y1", "y2"});
  CHECK(fresh.counters().moved == 1);
  CHECK(fresh.counters().parts == 4); // two of them read the limits
}

TEST_CASE("routing: a put with the id of a free message replaces it") {
  routed_queue q;
  for (const auto* zone : {"a", "b", "c"}) {
    const auto id = q.insert(q.add_dispatcher(zone), {{"old"}}).items[0].id;
    CHECK(q.insert(q.own, {{"new", "", id.text26()}}).items[0].status == queue::insert_status::replaced);
  }
  CHECK(q.stored() == 3);
}

TEST_CASE("routing: free items stay together, and take turns in the dispatcher's zone") {
  routed_queue q;
  for (int n = 0; n < 10; ++n) q.insert(q.own, {{"one"}, {"two"}});
  for (const auto layout = q.layout(); const shard_id shard : layout.shards)
    CHECK(q.bodies_at(shard).size() == (q.leader_of(shard).zone == "a" ? 10 : 0));
  CHECK(q.own.counters().free_local == 10);
  CHECK(q.own.counters().free_remote == 0);
}

TEST_CASE("routing: free items leave the zone when its partitions are overloaded") {
  routed_queue q;
  constexpr auto local_max = 2 * partitioning::free_choice::in_flight_max;
  for (std::size_t n = 0; n < local_max + 5; ++n) q.submit(q.own, insert_operation({{"body"}}));
  CHECK(q.own.counters().free_local == local_max);
  CHECK(q.own.counters().free_remote == 5);
  q.settle();
  CHECK(q.stored() == local_max + 5);
}

TEST_CASE("routing: a free insert spills over only if it was certainly not stored") {
  routed_queue q;
  int inserts = 0;
  const auto fail_first = [&](partitioned_cluster::fault how) {
    q.fault_for = [&inserts, how](const operation& part) {
      return std::holds_alternative<queue::insert>(part.what) && ++inserts == 1 ? std::optional(how) : std::nullopt;
    };
  };
  SUBCASE("no leader") {
    fail_first({errc::not_leader, false});
    CHECK(q.insert(q.own, {{"body"}}).items[0].status == queue::insert_status::created);
    CHECK(inserts == 2);
  }
  SUBCASE("unknown outcome") {
    fail_first({errc::unknown_outcome, true});
    CHECK(routed_queue::error_code(q.run(q.own, insert_operation({{"body"}}))) == errc::unknown_outcome);
    CHECK(inserts == 1);
  }
  CHECK(q.stored() == 1);
}

TEST_CASE("routing: a free insert fails when no partition has a leader") {
  routed_queue q;
  q.leaders.clear();
  q.sent.clear();
  CHECK(routed_queue::error_code(q.run(q.own, insert_operation({{"body"}}))) == errc::not_leader);
  CHECK(q.sent.size() == 6);
}

TEST_CASE("routing: a part that fails gives only its own entries the error, and a retry with the key adds them") {
  routed_queue q;
  auto what = insert_operation({{"x", q.key_in(1)}, {"y", q.key_in(2)}});
  insert_in(what).idempotency_key = "key";
  q.fail_at<queue::insert>(q.shard(2), {errc::not_leader, false});
  const auto first = routed_queue::expect<queue::insert_reply>(q.run(q.own, what));
  CHECK(first.problem == errc::ok);
  CHECK(first.items[0].status == queue::insert_status::created);
  CHECK(first.items[1].problem == errc::not_leader);

  q.fault_for = nullptr;
  const auto second = routed_queue::expect<queue::insert_reply>(q.run(q.add_dispatcher("c"), what));
  CHECK_FALSE(second.replayed);
  CHECK(second.items[0].id == first.items[0].id);
  CHECK(second.items[1].status == queue::insert_status::created);
  CHECK(routed_queue::expect<queue::insert_reply>(q.run(q.own, what)).replayed);
  CHECK(q.stored() == 2);
}

TEST_CASE("routing: an atomic batch must fit into one partition") {
  routed_queue q;
  auto fits = insert_operation({{"free"}, {"keyed", q.key_in(3)}});
  auto spans = insert_operation({{"x", q.key_in(1)}, {"y", q.key_in(2)}});
  insert_in(fits).atomic = insert_in(spans).atomic = true;
  CHECK(routed_queue::error_code(q.run(q.own, spans)) == errc::invalid_parameter);
  CHECK(q.stored() == 0);
  CHECK(routed_queue::expect<queue::insert_reply>(q.run(q.own, fits)).problem == errc::ok);
  CHECK(q.bodies_at(q.shard(3)) == body_list{"free", "keyed"});

  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  q.configure(q.add_dispatcher(), deletion);
  CHECK(routed_queue::expect<queue::insert_reply>(q.run(q.own, spans)).problem == errc::ok);
  CHECK(q.bodies_at(q.home()) == body_list{"x", "y"});
}

TEST_CASE("routing: a problem of all parts is the problem of the request") {
  routed_queue q;
  auto what = insert_operation({{"x", q.key_in(1)}, {"y", q.key_in(2)}});
  insert_in(what).request_hash = queue::settings_guard(q.layout().revision);
  CHECK(routed_queue::expect<queue::insert_reply>(q.run(q.own, what)).problem == errc::ok);
  q.pause_inserts(q.own, true);
  CHECK(routed_queue::expect<queue::insert_reply>(q.run(q.own, what)).problem == errc::queue_not_found);
  CHECK(q.insert(q.own, {{"x", q.key_in(1)}, {"y", q.key_in(2)}}).problem == errc::queue_paused);
}

TEST_CASE("routing: a dialect is not told to send a batch again if a part of it was stored") {
  routed_queue q;
  auto what = insert_operation({{"x", q.key_in(1)}, {"y", q.key_in(2)}});
  insert_in(what).request_hash = queue::settings_guard(q.layout().revision);
  q.fail_at<queue::configure>(q.shard(1), {errc::not_leader, false});
  CHECK(routed_queue::error_code(q.run_body(q.add_dispatcher(), partitions_change(6))) == errc::unknown_outcome);
  const auto reply = routed_queue::expect<queue::insert_reply>(q.run(q.own, what));
  CHECK(reply.problem == errc::ok);
  CHECK(reply.items[0].status == queue::insert_status::created);
  CHECK(reply.items[1].problem == errc::busy);
}

} // namespace
} // namespace burrow::test
