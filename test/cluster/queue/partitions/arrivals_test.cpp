// How dead letters, redriven messages and copies find their partition.
#include "cluster/queue/types/layout.hpp"
#include "test/cluster/queue/partitions/partitions_fixture.hpp"

#include <algorithm>
#include <map>

namespace burrow::queue {
namespace {

using namespace std::chrono_literals;

insert with_groups(std::size_t count, std::size_t groups) {
  auto batch = test::machine_fixture::items(count);
  for (std::size_t n = 0; n < count; ++n) {
    if (groups > 0) batch.items[n].attributes.group = "g" + std::to_string(n % groups);
    batch.items[n].body_hash = {0, n};
  }
  return batch;
}

struct arrivals_fixture : test::partitions_fixture {
  arrivals_fixture() {
    for (auto& machine : machines) machine.run({{{}, {}, set_version{version_arrivals}}});
  }

  /// Sends the open moves between two shards once, and logs the result at the source.
  arrive_reply carry(std::uint16_t from, std::uint16_t to) {
    auto open = std::get<leaving_answer>(read(from, 0, list_leaving{{to}, {}}));
    if (open.items.empty()) return {};
    for (std::uint32_t n = 0; n < open.items.size(); ++n) open.items[n].what.body.n = n;
    last_sent = {{from}, open.done_below, open.items};
    auto reply = std::get<arrive_reply>(on(to).run({{{}, {}, last_sent}}).replies[0]);
    left done{{to}, {}, {}, reply.redirected};
    for (std::size_t n = 0; n < reply.items.size(); ++n) {
      if (reply.items[n] != errc::busy) done.numbers.push_back(open.items[n].number);
      if (reply.items[n] == errc::queue_not_found) done.refused.push_back(open.items[n].number);
    }
    on(from).run({{{}, {}, done}});
    REQUIRE(on(from).check() + on(to).check() == "");
    return reply;
  }
  void carry_all() {
    for (int round = 0; round < 3; ++round)
      for (std::uint16_t from = 1; from <= shard_count; ++from)
        for (std::uint16_t to = 1; to <= shard_count; ++to) carry(from, to);
    for (auto& machine : machines) REQUIRE(pending(machine.state).moving == 0);
  }
  std::vector<message> messages_on(std::uint16_t shard) {
    list_messages all;
    all.match_hidden = true;
    all.limit = 1000;
    return std::get<messages_answer>(read(shard, any_revision, all)).items;
  }
  /// Checks the partition and the order of each group, and returns the number of messages.
  std::size_t check_groups() {
    const layout current = stored(1).layout;
    std::size_t count = 0;
    for (const shard_id shard : current.shards) {
      std::map<std::string, std::uint64_t> next;
      for (const auto& item : messages_on(shard.value)) {
        const std::string& group = item.attributes.group;
        CHECK(current.shards.at(keyed_partition(current, group, item.name).value()) == shard);
        CHECK(std::exchange(next[group], item.body.hash.low + 1) <= item.body.hash.low);
        ++count;
      }
    }
    return count;
  }

  void subscribe_on(std::uint16_t shard) {
    on(shard).run_in<subscription_reply>("source", test::queue_subscription(1, ref.queue, {1}));
  }
  void dead_letter_on(std::uint16_t shard, const insert& batch) {
    configure rule;
    rule.to.named = bit_of(setting::dead_letter);
    rule.to.values.rules.dead_letter = {ref.queue, {1}, 1, true, true, true, 600};
    on(shard).run_in<settings_reply>("source", rule);
    auto expiring = batch;
    expiring.fallback.ttl = 1s;
    on(shard).run_in<insert_reply>("source", expiring);
    on(shard).pass(2s);
    on(shard).tick();
  }
  void redrive_on(std::uint16_t shard, const insert& batch) {
    on(shard).run_in<insert_reply>("source", batch);
    redrive start;
    start.to = ref.queue;
    start.to_shard = {1};
    start.max_per_second = limits::redrive_rate_max;
    const auto task = on(shard).run_in<task_reply>("source", start).task.id;
    on(shard).pass(1s);
    on(shard).run_in<task_reply>("source", redrive_step{task, ~std::uint64_t{0}, {}});
  }
  /// Moves the batch from a queue on `shard`, in one of three ways.
  void move_from(std::uint16_t shard, int way, const insert& batch) {
    if (way == 0) return dead_letter_on(shard, batch);
    if (way == 1) return redrive_on(shard, batch);
    subscribe_on(shard);
    on(shard).run_in<insert_reply>("source", batch);
  }

  arrive last_sent;
};

TEST_CASE("arrivals: a group goes to its partition in order, and messages without a key spread") {
  // From the home, from another partition's shard, and from a shard without a partition.
  for (const std::uint16_t source : std::to_array<std::uint16_t>({1, 2, 4})) {
    for (const int way : {0, 1, 2}) {
      CAPTURE(source);
      CAPTURE(way);
      arrivals_fixture keyed, keyless;
      keyed.change_all(test::growth_to(3));
      keyed.move_from(source, way, with_groups(60, 12));
      keyed.carry_all();
      CHECK(keyed.check_groups() == 60);

      keyless.change_all(test::growth_to(3));
      keyless.move_from(source, way, with_groups(60, 0));
      keyless.carry_all();
      for (std::uint16_t shard = 1; shard <= 3; ++shard) CHECK(keyless.summary(shard).visible >= 5);
      CHECK(keyless.summary(1).visible + keyless.summary(2).visible + keyless.summary(3).visible == 60);
    }
  }
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: a redrive runs until its last message is in its partition") {
  change_all(test::growth_to(3));
  redrive_on(4, with_groups(20, 20));
  const auto task = [&] {
    return std::get<tasks_answer>(ask({4}, on(4).now, {{ref.tenant, "source"}, list_tasks{}}, on(4).state).result)
        .items.at(0);
  };
  carry(4, 1);
  CHECK(task().state == task_state::running);
  carry_all();
  CHECK(task().state == task_state::done);
  CHECK(task().moved == 20);
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: a late repeat of a redirected move is not stored") {
  change_all(test::growth_to(3));
  redrive_on(4, with_groups(20, 20));
  const auto first = carry(4, 1);
  REQUIRE_FALSE(first.redirected.empty());
  change_all(test::queue_deletion());
  const auto again = std::get<arrive_reply>(on(1).run({{{}, {}, last_sent}}).replies[0]);
  CHECK(again.redirected == first.redirected);
  CHECK(summary(1).visible == 0);
  on(4).rebuild();
  carry_all(); // the tombstones send them back
  CHECK(summary(1).visible == first.redirected.size());
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: a new partition waits for its settings, but not for long") {
  const auto home = change_home(test::growth_to(2));
  subscribe_on(1);
  on(1).run_in<insert_reply>("source", with_groups(20, 20));
  CHECK(carry(1, 2).items.at(0) == errc::busy);
  SUBCASE("they come") { REQUIRE(copy_to(2, home) == errc::ok); }
  SUBCASE("they come late") { on(2).pass(5s); }
  CHECK(carry(1, 2).items.at(0) == errc::ok);
  REQUIRE(copy_to(2, home) == errc::ok);
  CHECK(check_groups() == 20);
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: a restored message is passed on to the partition of its key") {
  change_all(test::growth_to(3));
  arrive restored{{0}, {1, 1}, {}};
  for (std::uint32_t n = 0; n < 20; ++n) {
    auto& item = restored.items.emplace_back();
    item.number = {1, n + 1};
    item.to = ref;
    item.what.id = message_id::make(1'600'000'000'000, {9}, n);
    item.what.name = "name " + std::to_string(n);
    item.what.body = {{}, n, 10, {0, n}};
  }
  CHECK(std::get<arrive_reply>(on(1).run({{{}, {}, restored}}).replies[0]).items == std::vector(20, errc::ok));
  carry_all();
  CHECK(check_groups() == 20);
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: copies without a key keep the exact limit of a partitioned queue") {
  change_all(test::growth_to(3));
  change_all(test::rule_change(setting::max_messages, &queue_rules::max_messages, 10));
  change_all(test::rule_change(setting::overflow, &queue_rules::overflow, overflow_rule::drop_oldest));
  move_from(4, 2, with_groups(60, 0));
  carry_all();
  CHECK(summary(1).visible + summary(2).visible + summary(3).visible == 10);
}

bool asks_for_trim(const outcome& applied) {
  return std::ranges::any_of(applied.effects,
                             [](const effect& one) { return std::holds_alternative<overflow_possible>(one); });
}

TEST_CASE("arrivals: only copies ask for a trim of a partitioned queue") {
  for (const int way : {0, 1, 2}) {
    CAPTURE(way);
    arrivals_fixture shards;
    shards.change_all(test::growth_to(3));
    shards.change_all(test::rule_change(setting::max_messages, &queue_rules::max_messages, 10));
    shards.change_all(test::rule_change(setting::overflow, &queue_rules::overflow, overflow_rule::drop_oldest));
    shards.move_from(4, way, with_groups(60, 12));
    shards.carry(4, 1);
    REQUIRE_FALSE(shards.carry(4, 2).items.empty());
    CHECK(asks_for_trim(shards.on(2).last) == (way == 2));
  }
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: an empty home passes on a router's request for a trim") {
  change_all(test::growth_to(3));
  change_all(test::rule_change(setting::overflow, &queue_rules::overflow, overflow_rule::drop_oldest));
  const command request{ref, {}, purge{.overflow = overflow_range{}}, stored(1).layout.revision};
  CHECK_FALSE(fruitless({{1}, {on(1).index + 1}, on(1).now}, request, on(1).state));
  CHECK(asks_for_trim(on(1).run({request})));
}

TEST_CASE_FIXTURE(arrivals_fixture, "arrivals: a search for names is told of the other partitions") {
  change_all(test::growth_to(3));
  CHECK(std::get<names_answer>(read(1, 0, names_taken{{"a"}})).other_partitions == std::vector<shard_id>{{2}, {3}});
}

} // namespace
} // namespace burrow::queue
