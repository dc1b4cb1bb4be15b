#include "cluster/routing/settings/new_shards.hpp"
#include "test/cluster/routing/routed_queue.hpp"

namespace burrow::test {
namespace {

queue::configure queue_deletion() {
  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  return deletion;
}

TEST_CASE("routing: new partitions are spread over zones, then nodes") {
  routed_queue q;
  const auto layout = q.layout();
  std::set<node_id> nodes;
  std::set<zone_id> first_zones;
  for (const shard_id shard : layout.shards) nodes.insert(q.leader_of(shard).node);
  for (std::size_t n = 0; n < 3; ++n) first_zones.insert(q.leader_of(layout.shards[n]).zone);
  CHECK(nodes.size() == 6);
  CHECK(first_zones.size() == 3);
  CHECK(layout.shards.front() == q.home());
  for (const shard_id shard : layout.shards) CHECK(q.settings_at(shard).layout == layout);
}

TEST_CASE("routing: new partitions prefer the queue's zone, and shards without a leader come last") {
  partitioned_cluster cluster;
  cluster.leaders.erase(shard_id{7});
  const auto chosen = partitioning::choose_new_shards({cluster.name, {shard_id{1}}, 12, 12, "b"},
                                                      [&](shard_id shard) { return cluster.leader_of(shard); });
  REQUIRE(chosen.size() == 11);
  for (std::size_t n = 0; n < 4; ++n) CHECK(cluster.leader_of(chosen[n]).zone == "b");
  CHECK(chosen.back() == shard_id{7});
}

TEST_CASE("routing: the number of partitions is limited by the setting and by the shards") {
  routed_queue q(4);
  partitioning::router_options options;
  options.partitions_max = 2;
  auto& limited = q.add_dispatcher(options);
  const auto too_many = q.run_body(limited, partitions_change(5));
  REQUIRE(routed_queue::error_code(too_many) == errc::invalid_settings);
  CHECK(too_many.failed()->context.find("limits.partitions") != std::string::npos);
  CHECK(q.configure(limited, partitions_change(4)).problem == errc::ok);
  CHECK(routed_queue::error_code(q.run_body(q.own, partitions_change(13))) == errc::invalid_settings);
  CHECK(q.configure(q.own, partitions_change(3)).problem == errc::invalid_settings);
  CHECK(q.layout().partitions() == 4);
}

TEST_CASE("routing: two dispatchers raise the number at the same time") {
  routed_queue q(2);
  operation to_four, to_six;
  to_four.what = partitions_change(4);
  to_six.what = partitions_change(6);
  const auto first = q.submit(q.own, to_four);
  const auto second = q.submit(q.add_dispatcher("b"), to_six);
  q.settle();
  REQUIRE(q.result_of(first));
  REQUIRE(q.result_of(second));
  CHECK(routed_queue::expect<queue::settings_reply>(*q.result_of(second)).problem == errc::ok);
  const auto layout = q.layout();
  CHECK(layout.partitions() == 6);
  for (const shard_id shard : layout.shards) CHECK(q.settings_at(shard).layout == layout);
}

TEST_CASE("routing: a change that misses a partition is completed by later requests") {
  routed_queue q;
  const auto key = q.key_in(2);
  queue::queue_rules rules;
  rules.pause_insert = true;
  auto& changer = q.add_dispatcher("b");
  q.fail_at<queue::configure>(q.shard(2), {errc::not_leader, false});
  const auto outcome = q.run_body(changer, routed_queue::rule_change(queue::setting::pause_insert, rules));
  CHECK(routed_queue::error_code(outcome) == errc::unknown_outcome);
  SUBCASE("but not while the copy fails") {
    CHECK(routed_queue::error_code(q.run(changer, insert_operation({{"body", key}}))) == errc::busy);
  }
  SUBCASE("that meet behind, and share one copy") {
    q.fault_for = nullptr;
    const auto entries = q.entries;
    q.submit(changer, insert_operation({{"one", key}}));
    CHECK(q.insert(changer, {{"two", key}}).problem == errc::queue_paused);
    CHECK(changer.counters().behind == 2);
    CHECK(q.entries - entries == 5);
  }
  SUBCASE("of a dispatcher that refreshes its layout") {
    q.fault_for = nullptr;
    CHECK(q.insert(q.own, {{"early", key}}).problem == errc::ok);
    q.pass(duration{10'000});
    q.insert(q.own, {{"starts the refresh", key}});
    CHECK(q.insert(q.own, {{"late", key}}).problem == errc::queue_paused);
  }
}

TEST_CASE("routing: a change waits for the hold of a backup") {
  routed_queue q(3);
  q.hold_arrivals(q.shard(1), duration{500});
  const instant began = q.now();
  q.pause_inserts(q.own, true);
  CHECK(q.now() - began >= duration{500});
  CHECK(q.settings_at(q.shard(1)).layout == q.layout());
}

TEST_CASE("routing: a partition works while the home has no leader") {
  routed_queue q;
  const auto key = q.key_in(1);
  q.leaders.erase(q.home());
  q.pass(duration{10'000});
  CHECK(q.insert(q.own, {{"one", key}}).problem == errc::ok);
  CHECK(q.insert(q.own, {{"two", key}}).problem == errc::ok);
}

TEST_CASE("routing: growth keeps keys in their partitions until the queue is paused and blank") {
  routed_queue q(2);
  const auto key = q.key_in(1);
  auto& admin = q.add_dispatcher("b");
  q.insert(q.own, {{"before", key}});
  CHECK(q.configure(admin, partitions_change(6)).layout.keyed == 2);
  q.insert(q.own, {{"after", key}});
  CHECK(q.bodies_at(q.shard(1)) == body_list{"before", "after"});

  q.pause_inserts(admin, true);
  CHECK(q.configure(admin, partitions_change(6)).layout.keyed == 2);
  q.run_body(admin, queue::purge{});
  q.pause_inserts(admin, false);
  CHECK(q.configure(admin, partitions_change(6)).layout.keyed == 2);
  q.pause_inserts(admin, true);
  CHECK(q.configure(admin, partitions_change(6)).layout.keyed == 6);
  q.pause_inserts(admin, false);

  q.insert(q.own, {{"one", q.key_in(5)}, {"two", q.key_in(5)}});
  CHECK(q.bodies_at(q.shard(5)) == body_list{"one", "two"});
}

TEST_CASE("routing: keyed stays if a partition has not seen the pause") {
  routed_queue q(2);
  queue::queue_rules rules;
  rules.pause_insert = true;
  q.fail_at<queue::configure>(q.shard(1), {errc::not_leader, false});
  q.run_body(q.own, routed_queue::rule_change(queue::setting::pause_insert, rules));
  q.fault_for = nullptr;
  CHECK(q.configure(q.own, partitions_change(4)).layout.keyed == 2);
  CHECK(q.configure(q.own, partitions_change(4)).layout.keyed == 4);
}

TEST_CASE("routing: a queue that has messages gets partitions for free items only") {
  routed_queue q(1);
  q.insert(q.own, {{"before", "orders"}});
  CHECK(q.configure(q.own, partitions_change(6)).layout.keyed == 1);
  q.insert(q.own, {{"after", "orders"}});
  CHECK(q.bodies_at(q.home()) == body_list{"before", "after"});
}

TEST_CASE("routing: deleting a queue empties all partitions, and the name has one partition again") {
  routed_queue q;
  const auto old = q.layout();
  const auto key = q.key_in(3);
  auto& stale = q.add_dispatcher("c");
  for (std::size_t n = 0; n < 6; ++n) q.insert(stale, {{"old", q.key_in(n)}});
  CHECK(q.configure(q.own, queue_deletion()).problem == errc::ok);
  CHECK(q.stored() == 0);
  for (const shard_id shard : old.shards) CHECK(q.settings_at(shard).layout.is_tombstone());

  q.insert(stale, {{"new", key}});
  CHECK(q.bodies_at(q.home()) == body_list{"new"});
  CHECK(q.own.known_layouts() == 0);
  CHECK(stale.known_layouts() == 0);
  CHECK(q.configure(stale, partitions_change(3)).layout.partitions() == 3);
}

TEST_CASE("routing: a deletion that was interrupted is completed by the next request") {
  routed_queue q;
  q.insert(q.own, {{"old", q.key_in(4)}});
  q.fail_at<queue::configure>(q.shard(4), {errc::not_leader, false});
  CHECK(routed_queue::error_code(q.run_body(q.own, queue_deletion())) == errc::unknown_outcome);
  CHECK(q.layout().ending);

  q.fault_for = nullptr;
  auto& other = q.add_dispatcher("b");
  CHECK(routed_queue::error_code(q.run(other, insert_operation({{"new"}}))) == errc::busy);
  CHECK(q.layout().is_tombstone());
  CHECK(q.stored() == 0);
  CHECK(q.insert(other, {{"new"}}).problem == errc::ok);
}

TEST_CASE("routing: the number of remembered layouts is bounded") {
  routed_queue q(1);
  partitioning::router_options options;
  options.layouts_max = 3;
  auto& small = q.add_dispatcher(options);
  for (int n = 0; n < 10; ++n) {
    q.name.queue = "queue-" + std::to_string(n);
    q.configure(small, partitions_change(2));
  }
  CHECK(small.known_layouts() == 3);
  CHECK(small.next_deadline() == no_instant);
  q.name.queue = "queue-0";
  q.insert(small, {{"body", q.key_in(1)}});
  CHECK(q.bodies_at(q.shard(1)) == body_list{"body"});
}

} // namespace
} // namespace burrow::test
