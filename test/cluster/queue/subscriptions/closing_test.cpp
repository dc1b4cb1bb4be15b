// Subscriptions that end while their copies wait for room to move.
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {
namespace {

struct closing_fixture : subscriptions_fixture {
  static constexpr std::size_t copies = 3000;

  explicit closing_fixture(std::uint16_t version = queue::version_0_4) {
    run({{{}, {}, queue::set_version{version}}});
    auto command = queue_subscription(1, "target", far);
    command.ttl = 60s;
    add(command);
    for (std::size_t n = 0; n < copies; n += 100) put(items(100));
    waiting = stats_of(delivery(1)).visible;
    REQUIRE(waiting > 0);
  }

  /// Completes all moves, and returns their number.
  std::size_t complete_moves(bool are_refused = false) {
    std::size_t count = 0;
    log_index last_entry;
    for (int round = 0; round < 30; ++round) {
      pass(1s);
      tick();
      queue::left command{far, {}};
      for (const auto& move : leaving().items) {
        command.numbers.push_back(move.number);
        CHECK((are_refused || std::exchange(last_entry, move.what.body.index) <= move.what.body.index));
      }
      if (are_refused) command.refused = command.numbers;
      run({{{}, {}, command}});
      count += command.numbers.size();
    }
    CHECK(stats().subscriptions == 0);
    CHECK_FALSE(stats_of(delivery(1)).has_settings);
    CHECK(check() == "");
    return count;
  }
  std::uint64_t reported() { return stats().discards.of(queue::discard_reason::subscription_deleted).count; }

  std::uint64_t waiting = 0;
};

} // namespace

TEST_CASE_FIXTURE(closing_fixture, "closing: waiting copies reach a healthy queue") {
  SUBCASE("after a deletion") { add(erase_command(1)); }
  SUBCASE("after the deletion of the source") { run_one<queue::settings_reply>(queue_deletion()); }
  SUBCASE("after the ttl") { pass(61s); }
  for (int second = 0; second < 3; ++second) {
    tick();
    CHECK(subscriptions().empty());
    CHECK(submit(pause_command(1, true)).problem == errc::subscription_not_found);
    put(items(1)); // is not copied
    CHECK(check() == "");
    pass(1s);
  }
  CHECK(complete_moves() == copies);
  CHECK(stats().discards.empty());
}

TEST_CASE_FIXTURE(closing_fixture, "closing: the same target can be subscribed again, without overtaking") {
  add(erase_command(1));
  auto successor = queue_subscription(2, "target", far);
  successor.ttl = 20s;
  add(successor);
  put(items(1));
  SUBCASE("and deleted again") { add(erase_command(2)); }
  SUBCASE("and expire") {}
  CHECK(complete_moves() == copies + 1);
}

TEST_CASE_FIXTURE(closing_fixture, "closing: a paused backlog is dropped and counted, without an alert") {
  add(pause_command(1, true));
  add(erase_command(1));
  CHECK(complete_moves() == copies - waiting);
  CHECK(reported() == waiting);
  CHECK(stats().discards.unexpected.count == 0);
}

TEST_CASE_FIXTURE(closing_fixture, "closing: copies that the target refuses are counted") {
  add(erase_command(1));
  complete_moves(true);
  CHECK(reported() == copies);
}

TEST_CASE("closing: version 6 drops the backlog at once") {
  closing_fixture released(6);
  released.add(erase_command(1));
  CHECK(released.complete_moves() == closing_fixture::copies - released.waiting);
  CHECK(released.reported() == 0);
}

} // namespace burrow::test
