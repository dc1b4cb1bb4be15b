// Which rules of its target apply to a copy, what happens if that queue was deleted, and how tenants share the moves.
#include "cluster/queue/records/deleted_queues.hpp"
#include "cluster/queue/types/arrival_rules.hpp"
#include "test/cluster/queue/partitions/partitions_fixture.hpp"
#include "test/support/source_directory.hpp"

#include <fstream>
#include <regex>

namespace burrow::test {
namespace {

/// One shard, which also stands in for `far`.
struct subscribed_fixture : subscriptions_fixture {
  subscribed_fixture() { run({{{}, {}, queue::set_version{queue::version_arrivals}}}); }

  void configure_target(const queue::configure& change) {
    REQUIRE(run_in<queue::settings_reply>("target", change).problem == errc::ok);
  }
  void limit_target(std::uint64_t messages) {
    configure_target(rule_change(queue::setting::max_messages, &queue::queue_rules::max_messages, messages));
    configure_target(
        rule_change(queue::setting::overflow, &queue::queue_rules::overflow, queue::overflow_rule::drop_oldest));
  }
  void delete_through_sqs(const std::string& name) {
    run_in<queue::settings_reply>(name, queue::configure{});
    auto deletion = queue_deletion();
    deletion.hold_copies();
    run_in<queue::settings_reply>(name, deletion);
  }
  /// Completes the open moves, including those that this starts.
  void deliver() {
    for (int round = 0; round < 30; ++round) {
      tick();
      auto open = leaving();
      if (open.items.empty()) continue;
      for (std::uint32_t n = 0; n < open.items.size(); ++n) open.items[n].what.body.n = n;
      const auto reply =
          std::get<queue::arrive_reply>(run({{{}, {}, queue::arrive{far, open.done_below, open.items}}}).replies[0]);
      queue::left done{far, {}};
      for (std::size_t n = 0; n < open.items.size(); ++n) {
        done.numbers.push_back(open.items[n].number);
        if (reply.items[n] == errc::queue_not_found) done.refused.push_back(open.items[n].number);
      }
      run({{{}, {}, done}});
    }
    REQUIRE(check() == "");
  }
  void subscribe_target() {
    SUBCASE("on the same shard") { add(queue_subscription(1, "target", here)); }
    SUBCASE("on another shard") { add(queue_subscription(1, "target", far)); }
  }
  void put_numbered(std::uint64_t number, std::optional<duration> hide = {}) {
    auto one = items(1, {}, hide);
    one.items[0].body_hash = {0, number};
    put(one);
  }
  std::vector<std::uint64_t> numbers_in_target() {
    std::vector<std::uint64_t> numbers;
    for (const auto& item : list_of("target")) numbers.push_back(item.body.hash.low);
    return numbers;
  }
};

} // namespace

TEST_CASE("the manual shows the table of arrival rules") {
  std::ifstream page(source_directory() + "/deploy/manual/queues.md");
  const std::regex row(R"(\| (yes|no) \| (yes|no) \| (yes|no) \| (yes|no) \| (yes|no) \|$)");
  std::vector<std::array<bool, 5>> shown;
  std::smatch cells;
  for (std::string line; std::getline(page, line);)
    if (std::regex_search(line, cells, row))
      shown.push_back({cells[1] == "yes", cells[2] == "yes", cells[3] == "yes", cells[4] == "yes", cells[5] == "yes"});
  CHECK(std::ranges::equal(shown, queue::arrival_table));
}

TEST_CASE_FIXTURE(subscribed_fixture, "a copy gets the longer of its own delay and its target's") {
  subscribe_target();
  configure_target(rule_change(queue::setting::default_hide, &queue::queue_rules::default_hide_s, 60));
  configure_target(rule_change(queue::setting::default_ttl, &queue::queue_rules::default_ttl_s, 60));
  put_numbered(1);
  put_numbered(2, 10s);
  put_numbered(3, 90s);
  deliver();
  pass(59s);
  CHECK(numbers_in_target().empty());
  pass(1s);
  CHECK(numbers_in_target() == std::vector<std::uint64_t>{1, 2});
  pass(60s);
  CHECK(numbers_in_target() == std::vector<std::uint64_t>{3});
}

TEST_CASE_FIXTURE(subscribed_fixture, "a copy makes room under drop_oldest, and other arrivals do not") {
  subscribe_target();
  limit_target(3);
  for (std::uint64_t number = 1; number <= 10; ++number) put_numbered(number);
  deliver();
  CHECK(numbers_in_target() == std::vector<std::uint64_t>{8, 9, 10});
  CHECK(stats_of("target").discards.of(queue::discard_reason::dropped).count == 7);
  const auto task = redrive_to("target", here).task.id;
  pass(1s);
  run_one<queue::task_reply>(queue::redrive_step{task, ~std::uint64_t{0}, {}});
  CHECK(stats_of("target").visible == 13);
}

TEST_CASE_FIXTURE(subscribed_fixture, "a copy that can never fit does not empty its target") {
  subscribe_target();
  limit_target(100);
  configure_target(rule_change(queue::setting::max_bytes, &queue::queue_rules::max_bytes, 100));
  put(items(5));
  auto large = items(1);
  large.items[0].body_size = 200;
  put(large);
  deliver();
  CHECK(stats_of("target").visible == 6);
  put(large);
  deliver();
  CHECK(stats_of("target").visible == 1);
}

TEST_CASE_FIXTURE(subscribed_fixture, "a target that is far above its limit does not make an atomic batch fail") {
  subscribe_target();
  put_many(2500);
  deliver();
  limit_target(10);
  auto batch = items(100);
  batch.atomic = true;
  for (int round = 0; round < 3; ++round) {
    CHECK(put(batch).problem == errc::ok);
    deliver();
  }
  CHECK(stats_of("target").visible == 10);
}

TEST_CASE_FIXTURE(subscribed_fixture, "copies wait for a target that SQS has deleted") {
  subscribe_target();
  delete_through_sqs("target");
  put_numbered(1);
  put_numbered(2, 20s);
  deliver();
  for (std::uint64_t number = 3; number <= 5; ++number) {
    put_numbered(number);
    pass(2s);
    deliver();
  }
  const auto waiting = subscriptions().at(0);
  CHECK(std::pair(waiting.visible, waiting.delayed) == std::pair<std::uint64_t, std::uint64_t>(4, 1));
  CHECK(waiting.record.last_attempt.value().error.find("deleted") != std::string::npos);
  CHECK(stats_of("target").visible == 0);
  CHECK(!queue::pending(state).sweeping);

  configure_target({});
  pass(2s);
  CHECK(queue::pending(state).earliest <= now);
  deliver();
  CHECK(numbers_in_target() == std::vector<std::uint64_t>{1, 3, 4, 5});
  CHECK(stats_of("target").delayed == 1);
  CHECK(!subscriptions().at(0).record.last_attempt);
}

TEST_CASE_FIXTURE(subscribed_fixture, "a copy creates a target that was deleted through another API") {
  subscribe_target();
  delete_through_sqs("target");
  configure_target({});
  configure_target(queue_deletion());
  put_numbered(1);
  deliver();
  CHECK(stats_of("target").visible == 1);
}

TEST_CASE_FIXTURE(subscribed_fixture, "a deleted target is remembered while copies wait for it") {
  subscribe_target();
  delete_through_sqs("target");
  put_numbered(1);
  for (std::size_t n = 0; n < 2 * queue::deleted_names_max; ++n) {
    delete_through_sqs("temporary " + std::to_string(n));
    if (n % 400 != 0) continue;
    pass(30s);
    deliver();
  }
  CHECK(stats_of("target").visible == 0);
  CHECK(state.pairs.at(queue::key::deleted_family + ref.tenant).size() == 8 * queue::deleted_names_max);
}

TEST_CASE_FIXTURE(subscribed_fixture, "a refused copy does not outlive its subscription") {
  add(queue_subscription(1, "target", far));
  delete_through_sqs("target");
  put_numbered(1);
  add(erase_command(1));
  deliver();
  CHECK(stats_of(delivery(1)).visible + stats_of("target").visible == 0);
}

TEST_CASE_FIXTURE(subscribed_fixture, "one tenant's large copies do not delay those of another") {
  for (std::uint64_t n = 0; n < 8; ++n) add(queue_subscription(n, "target " + std::to_string(n), far));
  auto large = items(8);
  for (auto& item : large.items) item.body_size = 4 * limits::mib;
  put(large);
  ref.tenant = "bob";
  add(queue_subscription(1, "target", far));
  put(items(1));
  const auto open = leaving().items;
  REQUIRE(open.size() == 3);
  CHECK(open.back().to.tenant == "bob");
  rebuild();
  run({{{}, {}, queue::set_version{queue::version_arrivals}}});
  deliver();
  deliver();
  ref.tenant = "ann";
  for (int n = 0; n < 8; ++n) CHECK(stats_of("target " + std::to_string(n)).visible == 8);
}

TEST_CASE_FIXTURE(subscribed_fixture, "the delivery queue of a former subscription refuses inserts and settings") {
  auto hook = url_subscription(1);
  SUBCASE("an id of 0.2.0") {}
  SUBCASE("an id with a checksum") {
    hook.id = message_id{1, queue::subscription_id_seed(ref.queue, hook.options.value())}.text26();
  }
  const auto name = queue::delivery_queue_name(ref.queue, hook.id);
  add(hook);
  CHECK(run_in<queue::insert_reply>(name, items(1)).problem == errc::ok);
  add({.action = queue::subscribe_action::erase, .id = hook.id});
  CHECK(run_in<queue::insert_reply>(name, items(1)).problem == errc::subscription_not_found);
  CHECK(run_in<queue::settings_reply>(name, queue::configure{}).problem == errc::subscription_not_found);
  CHECK(run_in<queue::insert_reply>(delivery(2), items(1)).items.at(0).problem == errc::ok);
  add(hook); // as a restore does
  CHECK(run_in<queue::insert_reply>(name, items(1)).problem == errc::ok);
  CHECK(check() == "");
}

} // namespace burrow::test
