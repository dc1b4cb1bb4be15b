// Dispatchers, the router and queue actors together, on a queue with a partition on each of three nodes.
#include "test/support/actor/partitioned_nodes.hpp"

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

operation stream_page(const std::shared_ptr<budget_share>& slot) {
  operation page;
  page.queue = jobs;
  page.what = queue::list_messages{};
  page.waiter_slot = slot;
  return page;
}

} // namespace

TEST_CASE("partitions: a node learns the layout from the home and then inserts in its own zone") {
  partitioned_nodes n;
  n.partition();
  for (std::size_t node = 0; node < 3; ++node) n.put_at(node, node + 1);
  n.put_at(1, 10);
  CHECK(n.world(1).metrics().partition_events_now(partition_event::moved) == 1);
  CHECK(n.world(1).metrics().partition_events_now(partition_event::own_zone_insert) == 2);

  const auto stats = n.begin(2, jobs, queue::queue_stats{});
  CHECK(n.await<queue::stats_answer>(stats).summary.visible == 16);
  std::map<shard_id, std::uint64_t> visible;
  for (const auto& one : stats->outcome->partitions) visible[one.shard] = one.summary.visible;
  CHECK(visible == std::map<shard_id, std::uint64_t>{{{1}, 1}, {{2}, 12}, {{3}, 3}});
}

TEST_CASE("partitions: a lost insert without a revision is not routed again") {
  partitioned_nodes n;
  n.partition();
  const std::size_t home = n.home_node(), stale = home == 1 ? 2 : 1;
  n.network().silence(n.id(stale), n.id(home));
  const auto lost = n.put(stale, jobs, "body");
  n.run(10ms);
  n.network().cut(n.id(stale), n.id(home));
  n.network().mend(n.id(stale), n.id(home));
  n.run(1s);
  // Its first copy would be stored if it arrived after a deletion of the queue.
  CHECK(n.failure(lost) == errc::unknown_outcome);
  CHECK(n.totals().visible == 0);
  n.put_at(stale);
  CHECK(n.totals().visible == 1);
}

TEST_CASE("partitions: an empty poll proposes nothing") {
  partitioned_nodes n;
  n.partition();
  const auto before = n.sum_of(&actor_metrics::proposals_now);
  for (std::size_t node = 0; node < 3; ++node) {
    CHECK(n.await<queue::take_reply>(n.take(node, jobs)).count == 0);
    CHECK(n.await<queue::take_reply>(n.take(node, jobs, 1, 200ms)).count == 0);
  }
  CHECK(n.sum_of(&actor_metrics::proposals_now) == before);
}

TEST_CASE("partitions: a long poll from before the layout gets a message of another partition") {
  for (const std::size_t distance : {0U, 1U}) {
    partitioned_nodes n;
    const auto producer = (n.home_node() + 2) % 3;
    const auto held = n.take((n.home_node() + distance) % 3, jobs, 1, 20s);
    n.run(50ms);
    n.partition();
    n.put_at(producer);
    CHECK(n.await<queue::take_reply>(held).count == 1);
    CHECK(held->outcome->shard_of(0) == n.led_by(producer));
  }
}

TEST_CASE("partitions: a long poll keeps its deadline when the layout changes") {
  partitioned_nodes n;
  const auto held = n.take(1, jobs, 1, 1s);
  n.run(600ms);
  n.partition();
  n.run(200ms);
  CHECK_FALSE(n.answered(held));
  n.run(300ms);
  REQUIRE(n.answer<queue::take_reply>(held) != nullptr);
}

TEST_CASE("partitions: a claim whose response was not written is undone on its shard") {
  partitioned_nodes n;
  n.partition();
  n.put_at((n.home_node() + 1) % 3, 2);
  const auto taken = n.take(n.home_node(), jobs, 2);
  REQUIRE(n.await<queue::take_reply>(taken).count == 2);
  REQUIRE(n.totals().claimed == 2);
  n.lose_response(n.home_node(), taken);
  n.run(100ms);
  CHECK(n.totals().visible == 2);
}

TEST_CASE("partitions: a take by metadata covers all partitions, and is undone on each") {
  partitioned_nodes n;
  n.partition();
  for (std::size_t node = 0; node < 3; ++node) {
    n.put_at(node);
    operation tagged;
    tagged.queue = jobs;
    tagged.bodies.emplace_back(std::string{"x"});
    auto& item = tagged.what.emplace<queue::insert>().items.emplace_back();
    item.body_size = 1;
    item.attributes.meta = {{"colour", "red"}};
    n.await<queue::insert_reply>(n.begin(node, std::move(tagged)));
  }
  operation red;
  red.queue = jobs;
  auto& take = red.what.emplace<queue::take>();
  take.limit = 10;
  take.hide = 30s;
  operation_options options;
  options.match_meta = {{"colour", "red"}};
  const auto taken = n.begin(0, std::move(red), std::move(options));
  const auto& reply = n.await<queue::take_reply>(taken);
  REQUIRE(reply.items.size() == 3);
  std::set<shard_id> shards;
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(reply.items[i].attributes.meta.contains("colour"));
    shards.insert(taken->outcome->shard_of(i));
  }
  CHECK(shards.size() == 3);
  n.lose_response(0, taken);
  n.run(100ms);
  CHECK(n.totals().visible == 6);
}

TEST_CASE("partitions: a long poll counts as one waiter, and its watches as none") {
  partitioned_nodes n({.waiters_per_tenant_max = 2});
  n.partition();
  const auto first = n.take(0, jobs, 1, 20s), second = n.take(0, jobs, 1, 20s), third = n.take(0, jobs, 1, 20s);
  n.run(100ms);
  CHECK(n.failure(third) == errc::too_many_waiters);
  CHECK(n.sum_of(&actor_metrics::waiters_now) == 2);
  CHECK(n.sum_of(&actor_metrics::watches_now) == 3);
  const auto stats = n.begin(0, jobs, queue::queue_stats{});
  n.await<queue::stats_answer>(stats);
  CHECK(stats->outcome->waiters == 2);
  // The budget is the one that queues without partitions use.
  const auto plain = n.take(0, n.queue_on(n.led_by(0)), 1, 20s);
  n.run(100ms);
  CHECK(n.failure(plain) == errc::too_many_waiters);

  n.leave(0, first);
  n.run(10ms);
  CHECK(n.sum_of(&actor_metrics::waiters_now) == 1);
  n.put_at(2);
  CHECK(n.await<queue::take_reply>(second).count == 1);
  CHECK(n.sum_of(&actor_metrics::waiters_now) == 0);
  n.run(11s);
  CHECK(n.sum_of(&actor_metrics::watches_now) == 0);
}

TEST_CASE("partitions: an account has a limited number of watches on other nodes") {
  partitioned_nodes n({.remote_watches_max = 1});
  n.partition();
  CHECK(n.await<queue::take_reply>(n.take(0, jobs)).count == 0);
  n.run(500ms);
  CHECK(n.sum_of(&actor_metrics::watches_now) == 2); // one of them is on the node itself
  const auto refused = n.take(0, jobs, 1, 20s);
  n.run(10ms);
  CHECK(n.failure(refused) == errc::too_many_waiters);
  for (const std::size_t node : {1U, 2U}) {
    n.put_at(node);
    CHECK(n.await<queue::take_reply>(n.take(0, jobs)).count == 1);
  }
}

TEST_CASE("partitions: a stream keeps one waiter's place between its pages") {
  partitioned_nodes n({.waiters_per_tenant_max = 1});
  n.partition();
  n.put_at(1);
  const auto slot = std::make_shared<budget_share>();
  for (int page = 0; page < 2; ++page)
    CHECK(n.await<queue::messages_answer>(n.begin(0, stream_page(slot))).items.size() == 1);
  const auto other = n.begin(0, stream_page(std::make_shared<budget_share>()));
  n.run(100ms);
  CHECK(n.failure(other) == errc::too_many_waiters);
}

TEST_CASE("partitions: draining ends long polls and their watches") {
  partitioned_nodes n;
  n.partition();
  const auto taker = n.take(0, jobs, 1, 20s), reader = n.begin(0, jobs, queue::list_messages{}, 20s);
  n.run(100ms);
  REQUIRE(n.sum_of(&actor_metrics::watches_now) == 6);
  n.drain(0);
  CHECK(n.await<queue::take_reply>(taker).count == 0);
  CHECK(n.await<queue::messages_answer>(reader).items.empty());
  n.run(10ms);
  CHECK(n.sum_of(&actor_metrics::watches_now) == 0);
}

TEST_CASE("partitions: reading the settings completes a deletion that was interrupted") {
  partitioned_nodes n;
  operation at_home_only;
  at_home_only.queue = jobs;
  at_home_only.shard = n.shard_of(jobs);
  at_home_only.layout_revision = n.partition();
  auto& end = at_home_only.what.emplace<queue::configure>();
  end.action = queue::configure_action::forget;
  end.deletes_queue = true;
  n.put_at((n.home_node() + 1) % 3);
  REQUIRE(n.await<queue::settings_reply>(n.begin(0, std::move(at_home_only))).layout.ending);

  const std::size_t unaware = (n.home_node() + 1) % 3 == 1 ? 2 : 1;
  CHECK(n.await<queue::settings_answer>(n.begin(unaware, jobs, queue::get_settings{})).revision == 0);
  n.run(200ms);
  queue::list_queues all;
  all.tenant = jobs.tenant;
  CHECK(n.await<queue::queues_answer>(n.begin(0, {jobs.tenant, {}}, all)).items.empty());
}

TEST_CASE("partitions: lists, sums and deletion of an account include shards that are not its own") {
  partitioned_nodes n({.shards_per_tenant = 1});
  n.partition();
  for (std::size_t node = 0; node < 3; ++node) n.put_at(node, 2);
  const queue_ref account{jobs.tenant, {}};
  queue::list_queues all;
  all.tenant = jobs.tenant;

  const auto& listed = n.await<queue::queues_answer>(n.begin(1, account, all));
  REQUIRE(listed.items.size() == 1);
  CHECK(listed.items[0].visible == 6);
  const auto& sums = n.await<queue::tenants_answer>(n.begin(1, account, read_limits{}));
  CHECK(sums.items.at(0).queues == 1);
  CHECK(sums.items.at(0).messages == 6);

  n.await<queue::queues_answer>(n.begin(2, account, delete_queues{all}));
  CHECK(n.totals().visible == 0);
}

} // namespace burrow::test
