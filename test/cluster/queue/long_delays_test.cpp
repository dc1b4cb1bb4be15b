// The ttl of a message with a long delay.
#include "cluster/queue/types/retention.hpp"
#include "test/cluster/queue/moves/sqs_fixture.hpp"

namespace burrow::test {
namespace {

struct delays_fixture : sqs_fixture {
  static queue::insert delayed(duration delay, std::optional<duration> ttl = {}) {
    auto command = items(1, ttl, delay);
    command.items[0].name = "m";
    command.fallback.ttl = 4 * day;
    return command;
  }
  /// The time from now until the message expires.
  duration insert_delayed(duration delay, std::optional<duration> ttl = {}) {
    put(delayed(delay, ttl));
    return read("m").expires - now;
  }
  queue::insert_result insert_at(instant due, std::optional<duration> ttl = {}) {
    auto command = delayed(0s, ttl);
    command.items[0].hide.reset();
    command.items[0].due = due;
    return put(command).items.at(0);
  }
  errc reschedule_to(instant due, std::optional<duration> ttl = {}) {
    const errc problem = run_one<queue::targets_reply>(queue::change{{{"m", {}}}, ttl, {}, due}).items.at(0).problem;
    CHECK(check() == "");
    return problem;
  }
  duration reschedule(duration delay) {
    run_one<queue::targets_reply>(queue::change{{{"m", {}}}, {}, delay});
    CHECK(check() == "");
    return read("m").expires - now;
  }
};

} // namespace

TEST_CASE_FIXTURE(delays_fixture, "long delays: the default ttl starts when the delay ends, from version 6") {
  upgrade(5);
  CHECK(insert_delayed(7 * day) == 4 * day);
  upgrade();
  CHECK(insert_delayed(2 * day) == 4 * day);
  CHECK(insert_delayed(2 * day + 1s) == 6 * day + 1s);
  CHECK(insert_delayed(7 * day, 1 * day) == 1 * day);
  set_retention(ref, 60s, false);
  CHECK(insert_delayed(15min) == 60s);
  CHECK(insert_delayed(16min) == 17min);
  pass(16min);
  tick();
  CHECK(stats().visible == 1);
  pass(1min);
  tick();
  CHECK(stats().visible == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(delays_fixture, "long delays: later messages stay in the ttl order") {
  upgrade();
  insert_delayed(7 * day);
  send();
  CHECK(list().items.at(0).in_ttl_order);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(delays_fixture, "long delays: a delay of months has its own expiry deadline, whatever its ttl") {
  upgrade();
  CHECK(insert_delayed(366 * day, 400 * day) == 400 * day);
  CHECK(read("m").hidden_until == now + 366 * day);
  send();
  CHECK(list().items.at(0).in_ttl_order);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(delays_fixture, "long delays: every ttl starts at the due time") {
  upgrade();
  CHECK(insert_at(now + 1min).expires == now + 1min + 4 * day);
  CHECK(insert_at(now - 1 * day, 1h).expires == now + 1h);
  CHECK(stats().visible == 1);
  CHECK(insert_at(now + 366 * day + 1ms).problem == errc::invalid_parameter);
  CHECK(insert_at(now + 366 * day, 1h).expires == now + 366 * day + 1h);
  CHECK(check() == "");
  pass(366 * day - 1ms);
  CHECK(claim(1, 1min).count == 0);
  pass(1ms);
  CHECK(claim(1, 1min).count == 1);
}

TEST_CASE_FIXTURE(delays_fixture, "long delays: a new due time keeps the length of the ttl, and ends an old receipt") {
  upgrade();
  insert_at(now + 30 * day, 1h);
  CHECK(reschedule_to(now + 1 * day) == errc::ok);
  CHECK(read("m").expires == now + 25h);
  CHECK(reschedule_to(now + 367 * day) == errc::invalid_parameter);
  CHECK(reschedule_to(now - 1s, 2h) == errc::ok);
  REQUIRE(claim(1, 1min).count == 1);
  CHECK(reschedule_to(now + 1 * day) == errc::message_claimed);
  pass(1min);
  CHECK(reschedule_to(now + 1 * day) == errc::ok);
  CHECK(read("m").expires == now + 26h);
  CHECK(read("m").claim.value == 0);
  CHECK(stats().delayed == 1);
}

TEST_CASE_FIXTURE(delays_fixture, "long delays: rescheduling moves the ttl, but extending a claim does not") {
  upgrade();
  insert_delayed(0s);
  pass(3 * day);
  CHECK(reschedule(15min) == 1 * day);
  CHECK(reschedule(36h) == 36h + 4 * day);
  CHECK(reschedule(0s) == 4 * day);
  REQUIRE(claim(1, 1min).count == 1);
  CHECK(reschedule(7 * day) == 4 * day);
  insert_delayed(0s, 1h);
  CHECK(reschedule(7 * day) == 1h);
}

TEST_CASE_FIXTURE(delays_fixture, "long delays: a shorter retention starts when the delay ends") {
  upgrade();
  auto batch = items(500, {}, 1 * day);
  batch.fallback.ttl = 4 * day;
  for (int n = 0; n < 3; ++n) put(batch);
  CHECK(insert_delayed(1 * day) == 4 * day);
  set_retention(ref, 1h);
  REQUIRE(record().retention.is_running());
  CHECK(read("m").expires == now + 25h);
  pass(2h);
  work_off();
  CHECK(stats().delayed == 1501);
  CHECK(read("m").expires == now + 23h);
  CHECK(check() == "");
}

} // namespace burrow::test
