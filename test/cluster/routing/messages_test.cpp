#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

/// Claims the first message of a shard, and returns it with its receipt.
queue::target claim_first_at(routed_queue& q, shard_id shard) {
  const auto taken = routed_queue::expect<queue::take_reply>(q.run_at(shard, claim_operation(1)));
  REQUIRE(taken.items.size() == 1);
  queue::target target{taken.items[0].shown_id(), {}};
  target.guard.receipt = taken.items[0].claim;
  target.guard.receipt_place = taken.items[0].place;
  target.guard.receipt_shard = shard;
  return target;
}

TEST_CASE("routing: acknowledgements are split by receipt, without a layout") {
  routed_queue q;
  q.insert(q.own, {{"x", q.key_in(1), "same"}, {"y", q.key_in(2), "same"}, {"z", q.key_in(3), "same"}});
  const auto x = claim_first_at(q, q.shard(1)), y = claim_first_at(q, q.shard(2));
  claim_first_at(q, q.shard(3));
  auto& fresh = q.add_dispatcher("b");
  const auto outcome = q.run_body(fresh, queue::remove{{y, x, y}});
  const auto reply = routed_queue::expect<queue::targets_reply>(outcome);
  CHECK(reply.items[0].problem == errc::ok);
  CHECK(reply.items[1].problem == errc::ok);
  CHECK(reply.items[2].problem == errc::message_not_found);
  REQUIRE(outcome.bodies.size() == 2);
  CHECK(outcome.bodies[0].view() == "y");
  CHECK(outcome.bodies[1].view() == "x");
  CHECK(outcome.shard_of(0) == q.shard(2));
  CHECK(fresh.counters().moved == 0);
  CHECK(q.bodies_at(q.shard(3)) == body_list{"z"});
}

TEST_CASE("routing: a partition without a leader fails only its own receipts") {
  routed_queue q;
  q.insert(q.own, {{"x", q.key_in(1)}, {"y", q.key_in(2)}});
  const auto x = claim_first_at(q, q.shard(1)), y = claim_first_at(q, q.shard(2));
  q.leaders.erase(q.shard(2));
  const auto reply = routed_queue::expect<queue::targets_reply>(q.run_body(q.own, queue::remove{{x, y}}));
  CHECK(reply.items[0].problem == errc::ok);
  CHECK(reply.items[1].problem == errc::not_leader);
  CHECK(routed_queue::error_code(q.run_body(q.own, queue::remove{{y}})) == errc::not_leader);
}

TEST_CASE("routing: a put with a receipt replaces the message in the receipt's partition") {
  routed_queue q;
  const auto name = q.key_in(1), group = q.key_in(2);
  q.insert(q.own, {{"old", group, name}});
  const auto claimed = claim_first_at(q, q.shard(2));
  const auto put = [&](const std::string& into_group) {
    auto what = insert_operation({{"new", into_group, name}});
    std::get<queue::insert>(what.what).items[0].guard = claimed.guard;
    return routed_queue::expect<queue::insert_reply>(q.run(q.add_dispatcher(), what)).items[0];
  };
  CHECK(put(q.key_in(3)).problem == errc::receipt_stale);
  CHECK(put("").status == queue::insert_status::replaced);
  CHECK(q.bodies_at(q.shard(2)) == body_list{"new"});
  CHECK(q.stored() == 1);
}

TEST_CASE("routing: a receipt of a shard outside the layout creates no partition there") {
  routed_queue q(2);
  shard_id outside{1};
  while (q.layout().index_of(outside)) ++outside.value;
  auto what = insert_operation({{"body", "", "name"}});
  auto& guard = std::get<queue::insert>(what.what).items[0].guard;
  guard.receipt = claim_id{1};
  guard.receipt_shard = outside;
  CHECK(routed_queue::error_code(q.run(q.own, what)) == errc::message_not_found);
  CHECK(q.settings_at(outside).revision == 0);
}

TEST_CASE("routing: a message is looked for where its name points, and then everywhere") {
  routed_queue q;
  const auto plain = q.key_in(1), grouped = q.key_in(2);
  q.insert(q.own, {{"plain", "", plain}, {"grouped", q.key_in(4), grouped}});
  SUBCASE("get") {
    q.sent.clear();
    CHECK(q.run_body(q.own, queue::get_message{plain}).bodies.at(0).view() == "plain");
    CHECK(q.sent.size() == 1);
    const auto found = q.run_body(q.add_dispatcher(), queue::get_message{grouped});
    CHECK(found.bodies.at(0).view() == "grouped");
    CHECK(found.shard_of(0) == q.shard(4));
    const auto absent = routed_queue::expect<queue::message_answer>(q.run_body(q.own, queue::get_message{"none"}));
    CHECK_FALSE(absent.item);
    CHECK(absent.queue_exists);
  }
  SUBCASE("remove") {
    const queue::remove removal{{{grouped, {}}, {"none", {}}, {plain, {}}}};
    const auto reply = routed_queue::expect<queue::targets_reply>(q.run_body(q.add_dispatcher(), removal));
    CHECK(reply.items[0].problem == errc::ok);
    CHECK(reply.items[1].problem == errc::message_not_found);
    CHECK(reply.items[2].problem == errc::ok);
    CHECK(q.stored() == 0);
  }
  SUBCASE("change with If-Match") {
    queue::change delay{{{grouped, {}}}, {}, duration{5'000}};
    delay.targets[0].guard.if_match_any = true;
    const auto reply = routed_queue::expect<queue::targets_reply>(q.run_body(q.own, delay));
    CHECK(reply.items[0].item.value().hidden_until == q.now() + duration{5'000});
  }
  SUBCASE("but is not reported missing while a partition has no leader") {
    q.leaders.erase(q.shard(5));
    CHECK(routed_queue::error_code(q.run_body(q.own, queue::get_message{"none"})) == errc::not_leader);
    CHECK(routed_queue::error_code(q.run_body(q.own, queue::remove{{{"none", {}}}})) == errc::not_leader);
    CHECK(q.run_body(q.own, queue::get_message{grouped}).bodies.size() == 1);
  }
}

TEST_CASE("routing: statistics add up all partitions, including new ones, or fail") {
  routed_queue q(2);
  const instant first = q.now();
  q.insert(q.own, {{"abc", q.key_in(1)}});
  q.pass(duration{100});
  q.insert(q.own, {{"de", q.key_in(0)}, {"f", q.key_in(0)}});
  claim_first_at(q, q.home());
  q.configure(q.add_dispatcher(), partitions_change(4));

  const auto outcome = q.run_body(q.own, queue::queue_stats{});
  const auto sum = routed_queue::expect<queue::stats_answer>(outcome).summary;
  CHECK(sum.visible == 2);
  CHECK(sum.claimed == 1);
  CHECK(sum.bytes == 6);
  CHECK(sum.oldest_created == first);
  CHECK(outcome.keyed_partitions == 2);
  REQUIRE(outcome.partitions.size() == 4);
  CHECK(outcome.partitions[1].shard == q.shard(1));
  CHECK(outcome.partitions[1].zone == q.leader_of(q.shard(1)).zone);
  CHECK(outcome.partitions[1].summary.bytes == 3);

  q.leaders.erase(q.shard(3));
  CHECK(routed_queue::error_code(q.run_body(q.own, queue::queue_stats{})) == errc::not_leader);
}

TEST_CASE("routing: a purge that misses a partition has an unknown outcome, and can be repeated") {
  routed_queue q;
  for (std::size_t n = 0; n < 6; ++n) q.insert(q.own, {{"body", q.key_in(n)}});
  SUBCASE("complete") {
    CHECK(routed_queue::expect<queue::purge_reply>(q.run_body(q.add_dispatcher(), queue::purge{})).count == 6);
  }
  SUBCASE("incomplete") {
    q.fail_at<queue::purge>(q.shard(2), {errc::not_leader, false});
    CHECK(routed_queue::error_code(q.run_body(q.own, queue::purge{})) == errc::unknown_outcome);
    q.fault_for = nullptr;
    CHECK(routed_queue::expect<queue::purge_reply>(q.run_body(q.own, queue::purge{})).count == 1);
  }
  CHECK(q.stored() == 0);
}

TEST_CASE("routing: a redrive out of a partitioned queue is left to the node") {
  routed_queue q;
  queue::redrive redrive;
  redrive.to = "other";
  const auto reply = routed_queue::expect<queue::task_reply>(q.run_body(q.add_dispatcher(), redrive));
  CHECK(reply.problem == errc::partitioned);
  CHECK(routed_queue::expect<queue::tasks_answer>(q.run_body(q.own, queue::list_tasks{})).items.empty());
}

} // namespace
} // namespace burrow::test
