#include "cluster/routing/limits/pending_trims.hpp"
#include "cluster/routing/limits/trim_job.hpp"
#include "test/cluster/routing/routed_queue.hpp"

#include <algorithm>
#include <array>

namespace burrow::test {
namespace {

using partitioning::trim_role;

struct limited_queue : routed_queue {
  explicit limited_queue(std::uint8_t partitions = 4)
      : routed_queue(partitions) {}

  void limit(queue::setting which, std::uint64_t most) {
    queue::queue_rules rules;
    rules.max_messages = rules.max_bytes = rules.max_claimed = most;
    set_rule(own, which, rules);
  }
  void drop_oldest() {
    queue::queue_rules rules;
    rules.overflow = queue::overflow_rule::drop_oldest;
    set_rule(own, queue::setting::overflow, rules);
  }
  /// Bodies are numbered from 1000, so each has four bytes.
  std::vector<routed_item> next_items(std::size_t count, const std::string& group = {}) {
    std::vector<routed_item> items;
    for (std::size_t n = 0; n < count; ++n) items.push_back({std::to_string(next_number++), group});
    return items;
  }
  body_list all_bodies() {
    body_list all;
    for (const auto current = layout(); const shard_id at : current.shards)
      for (const auto& body : bodies_at(at)) all.push_back(body);
    std::ranges::sort(all);
    return all;
  }
  int next_number = 1000;
};

std::ptrdiff_t count_problems(const queue::insert_reply& reply, errc problem) {
  return std::ranges::count(reply.items, problem, &queue::insert_result::problem);
}

TEST_CASE("limits: one key can use the whole limit, and then every partition refuses") {
  limited_queue q;
  SUBCASE("messages") { q.limit(queue::setting::max_messages, 100); }
  SUBCASE("bytes") { q.limit(queue::setting::max_bytes, 400); }
  auto& other = q.add_dispatcher("b");
  CHECK(count_problems(q.insert(q.own, q.next_items(90, q.key_in(2))), errc::ok) == 90);
  CHECK(count_problems(q.insert(other, q.next_items(15, q.key_in(1))), errc::queue_full) == 5);
  CHECK(count_problems(q.insert(other, q.next_items(1)), errc::queue_full) == 1);
  CHECK(q.stored() == 100);
  q.run_body(q.own, queue::purge{});
  CHECK(count_problems(q.insert(other, q.next_items(100, q.key_in(3))), errc::ok) == 100);
}

TEST_CASE("limits: a batch over all partitions stops at the limit, and a full queue accepts a replacement") {
  limited_queue q;
  q.limit(queue::setting::max_messages, 50);
  auto items = q.next_items(80);
  for (auto& item : items) item.name = item.body;
  const auto first = q.insert(q.own, items);
  CHECK(count_problems(first, errc::ok) == 50);
  CHECK(count_problems(q.insert(q.own, items), errc::ok) == 50);
  CHECK(q.stored() == 50);
}

TEST_CASE("limits: what can never fit is not refused as queue_full") {
  limited_queue q;
  q.limit(queue::setting::max_bytes, 40);
  CHECK(q.insert(q.own, {{std::string(41, 'x')}}).items[0].problem == errc::body_too_large);
  auto batch = insert_operation(q.next_items(11));
  std::get<queue::insert>(batch.what).atomic = true;
  CHECK(routed_queue::expect<queue::insert_reply>(q.run(q.own, batch)).items[10].problem == errc::too_large);
  CHECK(q.insert(q.own, {{std::string(40, 'x')}}).items[0].problem == errc::ok);
}

TEST_CASE("limits: after growth nothing is dropped below the limit, and then the oldest go first") {
  limited_queue q(1);
  SUBCASE("messages") { q.limit(queue::setting::max_messages, 100); }
  SUBCASE("bytes") { q.limit(queue::setting::max_bytes, 400); }
  q.drop_oldest();
  q.insert(q.own, q.next_items(60));
  REQUIRE(q.configure(q.own, partitions_change(6)).problem == errc::ok);
  auto& other = q.add_dispatcher("b");
  for (int n = 1; n <= 20; ++n) {
    q.pass(duration{10});
    CHECK(q.insert(n % 2 == 0 ? q.own : other, q.next_items(10)).dropped == (n > 4 ? 10 : 0));
  }
  const auto kept = q.all_bodies();
  REQUIRE(kept.size() == 100);
  CHECK(kept.front() == "1160");
}

TEST_CASE("limits: routers that make room at the same time drop no message twice") {
  limited_queue q;
  q.limit(queue::setting::max_messages, 40);
  q.drop_oldest();
  const std::array routers{&q.own, &q.add_dispatcher("b"), &q.add_dispatcher("c")};
  for (auto* router : routers) q.insert(*router, q.next_items(15));
  for (int round = 0; round < 40; ++round) {
    for (auto* router : routers) {
      q.submit(*router, insert_operation(q.next_items(3)));
      for (int steps = 0; steps < round; ++steps) q.step();
    }
    q.pass(duration{10});
    REQUIRE(q.stored() == 40);
  }
}

TEST_CASE("limits: concurrent inserts exceed the limit by at most one for each other router") {
  limited_queue q;
  q.limit(queue::setting::max_messages, 100);
  const std::array routers{&q.own, &q.add_dispatcher("b"), &q.add_dispatcher("c")};
  for (int n = 0; n < 100; ++n)
    for (auto* router : routers) q.submit(*router, insert_operation(q.next_items(1)));
  q.pass(duration{100});
  CHECK(q.stored() >= 100);
  CHECK(q.stored() <= 102);
}

TEST_CASE("limits: a home without a leader neither stops inserts nor causes drops") {
  limited_queue q;
  q.limit(queue::setting::max_messages, 20);
  q.drop_oldest();
  auto& other = q.add_dispatcher("b");
  q.run_body(other, queue::queue_stats{});
  q.insert(q.own, q.next_items(10, q.key_in(0)));
  q.leaders.erase(q.home());
  CHECK(count_problems(q.insert(other, q.next_items(10, q.key_in(1))), errc::ok) == 10);
  CHECK(q.stored() == 20);
}

/// Holds the messages 1000 to 1039, ten in each partition, and then gets a limit.
struct overfull_queue : limited_queue {
  overfull_queue() {
    for (std::size_t n = 0; n < 40; ++n) {
      pass(duration{1});
      insert(own, next_items(1, key_in(n % 4)));
    }
  }
  operation_result trim(dispatcher& by, trim_role role = trim_role::drop) {
    return run(by, partitioning::trim_operation(name, role));
  }
};

TEST_CASE("trims: only a queue with drop_oldest that is over its limit loses messages, and the oldest ones") {
  overfull_queue q;
  const auto dropped = [&] { return routed_queue::expect<queue::purge_reply>(q.trim(q.add_dispatcher("b"))).count; };
  q.limit(queue::setting::max_messages, 10);
  CHECK(dropped() == 0);
  q.limit(queue::setting::max_messages, 40);
  q.drop_oldest();
  CHECK(dropped() == 0);
  SUBCASE("messages") { q.limit(queue::setting::max_messages, 10); }
  SUBCASE("bytes") { q.limit(queue::setting::max_bytes, 40); }
  CHECK(dropped() == 30);
  CHECK(q.all_bodies().at(0) == "1030");
  CHECK(q.stored() == 10);
}

TEST_CASE("trims: a node that does not lead the home drops nothing, and reports only an excess") {
  overfull_queue q;
  q.drop_oldest();
  for (const std::uint64_t most : {40U, 39U}) {
    q.limit(queue::setting::max_messages, most);
    q.sent.clear();
    CHECK(routed_queue::error_code(q.trim(q.own, trim_role::count)) == errc::ok);
    const auto is_report = [&](const operation& part) { return partitioning::is_trim(part) && part.shard == q.home(); };
    CHECK(std::ranges::count_if(q.sent, is_report) == (most < 40 ? 1 : 0));
    CHECK(q.stored() == 40);
  }
}

TEST_CASE("trims: several at the same time drop no message twice") {
  for (int lead = 0; lead < 25; ++lead) {
    overfull_queue q;
    q.limit(queue::setting::max_messages, 10);
    q.drop_oldest();
    for (const char* const zone : {"a", "b", "c"}) {
      q.submit(q.add_dispatcher(zone), partitioning::trim_operation(q.name, trim_role::drop));
      for (int steps = 0; steps < lead; ++steps) q.step();
    }
    q.pass(duration{10});
    REQUIRE(q.stored() == 10);
  }
}

TEST_CASE("trims: one fails while a partition has no leader, and drops nothing for that partition") {
  overfull_queue q;
  q.limit(queue::setting::max_messages, 30);
  q.drop_oldest();
  auto leader = q.leaders.extract(q.shard(2));
  CHECK(routed_queue::error_code(q.trim(q.own)) == errc::busy);
  CHECK(q.stored() == 40);
  q.leaders.insert(std::move(leader));
  CHECK(routed_queue::expect<queue::purge_reply>(q.trim(q.own)).count == 10);
}

TEST_CASE("trims: a queue with one partition loses nothing") {
  limited_queue q(1);
  q.insert(q.own, q.next_items(20));
  q.limit(queue::setting::max_messages, 10);
  q.drop_oldest();
  for (const auto role : {trim_role::drop, trim_role::count})
    CHECK(routed_queue::error_code(q.run(q.own, partitioning::trim_operation(q.name, role))) == errc::ok);
  CHECK(q.stored() == 20);
}

TEST_CASE("trims: one of a queue runs at a time, one more follows later copies, and failures end") {
  using partitioning::pending_trims;
  using enum pending_trims::next_trim;
  pending_trims trims;
  const queue_ref name{"ann", "jobs"};
  CHECK(trims.add(name) == now);
  CHECK(trims.add(name) == none);
  CHECK(trims.add(name) == none);
  CHECK(trims.add({"bob", "jobs"}) == now);
  CHECK(trims.completed(name, true) == now);
  CHECK(trims.completed(name, true) == none);
  CHECK(trims.add(name) == now);
  for (unsigned n = 1; n < pending_trims::attempts_max; ++n) CHECK(trims.completed(name, false) == after_delay);
  CHECK(trims.completed(name, false) == none);
  CHECK(trims.add(name) == now);
}

TEST_CASE("limits: partitions with messages share max_claimed") {
  limited_queue q;
  q.limit(queue::setting::max_claimed, 8);
  const auto claim = [&] { return routed_queue::expect<queue::take_reply>(q.run(q.own, claim_operation(20))).count; };
  q.insert(q.own, q.next_items(20, q.key_in(2)));
  SUBCASE("one partition") { CHECK(claim() == 8); }
  SUBCASE("two partitions") {
    q.insert(q.own, q.next_items(20, q.key_in(3)));
    CHECK(claim() == 4);
    CHECK(claim() == 4);
  }
  CHECK(claim() == 0);
}

TEST_CASE("shared reads: simultaneous polls need two looks at each partition, and none gets an older result") {
  routed_queue q;
  std::vector<partitioned_cluster::request_number> polls;
  q.sent.clear();
  for (int n = 0; n < 20; ++n) polls.push_back(q.submit(q.own, claim_operation(1)));
  q.settle();
  const auto is_look = [](const operation& part) {
    return std::holds_alternative<queue::look>(part.what) && part.wait == duration{0};
  };
  CHECK(std::ranges::count_if(q.sent, is_look) == 12);
  for (const auto poll : polls) CHECK(routed_queue::expect<queue::take_reply>(*q.result_of(poll)).count == 0);

  q.submit(q.own, claim_operation(1));
  q.step();
  q.run_at(q.home(), insert_operation({{"late"}}));
  q.run_at(q.home(), insert_operation({{"later"}}));
  CHECK(routed_queue::expect<queue::take_reply>(q.run(q.own, claim_operation(1))).count == 1);
}

} // namespace
} // namespace burrow::test
