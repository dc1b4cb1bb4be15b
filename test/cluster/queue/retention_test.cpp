// The expiry of a message follows the queue that holds it.
#include "cluster/base/random.hpp"
#include "cluster/queue/machine.hpp"
#include "cluster/queue/rebuild.hpp"
#include "test/cluster/queue/moves/sqs_fixture.hpp"
#include "test/support/seeds.hpp"

namespace burrow::queue {
namespace {

using namespace std::chrono_literals;

struct retention_fixture : test::sqs_fixture {
  std::vector<duration> lifetimes(const std::string& name = "one") {
    std::vector<duration> out;
    for (const auto& m : list_of(name)) out.push_back(m.expires - m.created);
    return out;
  }
  message newest() {
    list_messages what;
    what.limit = 1;
    what.lifo = true;
    return ask<messages_answer>(what).items.at(0);
  }
};

TEST_CASE_FIXTURE(retention_fixture, "a change of retention reaches stored messages, except those with their own ttl") {
  upgrade();
  set_retention(ref, 60s);
  send();
  send(1, {}, 60s);
  send();
  run_one<targets_reply>(change{{{newest().shown_id(), {}}}, 60s, {}});
  set_retention(ref, 40s, false);
  CHECK(lifetimes() == std::vector<duration>{60s, 60s, 60s});
  set_retention(ref, 14 * day);
  CHECK(lifetimes() == std::vector<duration>{14 * day, 60s, 60s});
  pass(30s);
  set_retention(ref, 20s);
  CHECK(stats().visible == 2);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a raised retention is in force at once in a deep queue, and is stored in steps") {
  upgrade();
  set_retention(ref, 60s);
  for (int n = 0; n < 6; ++n) send(500);
  set_retention(ref, 600s);
  CHECK(last.changes.changes.size() < limits::entry_due_max + 10);
  pass(61s);
  CHECK(newest().expires - newest().created == 600s);
  CHECK(claim(1, 1s).count == 1);
  send();
  REQUIRE(record().retention.is_running());
  CHECK(pending(state).earliest <= now);
  CHECK(check() == "");
  for (int n = 0; n < 8; ++n) tick();
  CHECK_FALSE(record().retention.is_running());
  CHECK(stats().visible + stats().claimed == 3001);
  CHECK(state.pairs.size() < 3020); // they are in ttl order again
  pass(540s);
  for (int n = 0; n < 5; ++n) tick();
  CHECK(record().messages() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a lowered retention is in force at once in a deep queue") {
  upgrade();
  create(ref);
  for (int n = 0; n < 4; ++n) send(500);
  const auto id = newest().shown_id();
  pass(61s);
  set_retention(ref, 60s);
  REQUIRE(record().messages() > 1000);
  CHECK_FALSE(get(id));
  CHECK(claim(1, 1s).count == 0);
  tick();
  tick();
  CHECK(record().messages() == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a change of retention does not hold up the deadlines of other queues") {
  upgrade();
  set_retention(ref, 60s);
  for (int n = 0; n < 4; ++n) send(500);
  run({{dead, {}, items(1, 1s)}});
  set_retention(ref, 600s);
  pass(2s);
  run({});
  run({});
  REQUIRE(record().retention.is_running());
  CHECK(decode_queue(state.pairs.at(key::queue(dead))).value().messages() == 0); // only its count of discards is left
}

TEST_CASE_FIXTURE(retention_fixture, "a change of retention leaves work for the purge of another queue") {
  upgrade();
  set_retention(ref, 60s);
  for (int n = 0; n < 6; ++n) send(500);
  run({{dead, {}, items(20)}});
  run({{dead, {}, purge{}}});
  set_retention(ref, 600s);
  const auto count_messages = [&] {
    const char family = key::message({}, {}).front();
    return std::ranges::count_if(state.pairs, [&](const auto& pair) { return pair.first.front() == family; });
  };
  REQUIRE(count_messages() == 3020);
  run({{{}, {}, clock{}}});
  REQUIRE(record().retention.is_running());
  CHECK(count_messages() == 3000);
}

TEST_CASE_FIXTURE(retention_fixture, "a rebuild completes a change of retention") {
  upgrade();
  set_retention(ref, 60s);
  send(500);
  set_retention(ref, 600s);
  REQUIRE(record().retention.is_running());
  test::map_view rebuilt;
  rebuilder from({shard, {index + 1}, now}, rebuilt, [](const body_ref&) { return true; });
  for (const auto& [key, value] : state.pairs) from.pair(key, value);
  for (const auto& c : from.take()) rebuilt.pairs.insert_or_assign(c.key, c.value.value());
  state.pairs = rebuilt.pairs;
  CHECK(lifetimes() == std::vector<duration>(500, 600s));
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a retention extends messages that SQS sent under 0.1.0, and shortens none") {
  upgrade(4);
  set_retention(ref, 100s);
  send();
  send(1, {}, 50s);
  put(items(1)); // natively, with the same ttl
  set_retention(ref, 100s);
  upgrade();
  set_retention(ref, 60s);
  CHECK(lifetimes() == std::vector<duration>{100s, 50s, 100s});
  set_retention(ref, 1000s);
  CHECK(lifetimes() == std::vector<duration>{1000s, 50s, 100s});
  set_retention(dead, 60s);
  set_policy(test::here);
  fail_one();
  claim(1, 1s);
  CHECK(lifetimes("dead") == std::vector<duration>{1000s});
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a dead letter gets the retention of its dead-letter queue") {
  upgrade();
  for (const auto mode : {group_mode::fair, group_mode::fifo}) {
    create(ref, mode);
    set_retention(ref, 60s);
    set_retention(dead, 14 * day);
    set_policy(test::here);
    send(1, "g");
    fail_one();
    claim(1, 1s);
    const duration waited = mode == group_mode::fifo ? 2s : 0s;
    CHECK(lifetimes("dead") == std::vector<duration>{14 * day + waited});
    set_retention(dead, day);
    CHECK(lifetimes("dead") == std::vector<duration>{day + waited});
    delete_queue(dead);
  }
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a message that expires while it waits for the next receive is dead-lettered") {
  upgrade();
  set_retention(ref, 60s);
  set_retention(dead, 14 * day);
  set_policy(test::here);
  send(2);
  fail_one();
  pass(65s);
  tick();
  CHECK(stats().visible == 0);
  CHECK(lifetimes("dead") == std::vector<duration>{67s + 14 * day});
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(retention_fixture, "a redrive restarts the retention, also for a later dead letter") {
  upgrade();
  set_retention(ref, 60s);
  set_retention(dead, 1000s);
  set_policy(test::here);
  send();
  fail_one();
  claim(1, 1s);
  pass(900s);
  run({{dead, {}, redrive{}}});
  run({{dead, {}, redrive_step{std::get<task_reply>(last.replies[0]).task.id, ~std::uint64_t{0}, {}}}});
  const instant redriven = now;
  CHECK(newest().expires == redriven + 60s);
  CHECK(fail_one().first_claimed == redriven);
  claim(1, 1s);
  CHECK(list_of("dead").at(0).expires == redriven + 1000s);
  CHECK(check() == "");
}

/// Random commands under a low work bound, so that most of them meet a change of retention that is still running.
class retention_life : retention_fixture {
 public:
  explicit retention_life(std::uint64_t seed)
      : chance_(seed) {
    upgrade();
    set_retention(ref, retention_);
  }

  void step() {
    pass(duration{static_cast<std::int64_t>(chance_.below(700))});
    ++index;
    const auto out = apply_within(10, {shard, {index}, now}, {{{ref, {}, draw()}}}, state);
    REQUIRE(state.accept(out.changes) == "");
    for (const auto& b : out.changes.bodies_erased) bodies.erase({b.index.value, b.n});
    if (const auto* sent = std::get_if<insert_reply>(out.replies.data()))
      for (const auto& item : sent->items) expected_[item.place] = {now, item.expires, own_};
    REQUIRE(check() == "");
    std::map<place, instant> found;
    for (const auto& m : list(true).items) found[m.place] = m.expires;
    for (const auto& [at, m] : expected_) {
      const auto real = found.find(at);
      if (real != found.end()) REQUIRE(real->second == m.expires);
      REQUIRE((real != found.end() || m.was_due || m.expires <= now));
    }
  }

 private:
  struct expectation {
    instant sent, expires;
    bool own = false;
    bool was_due = false; ///< under an earlier retention, so it may have been removed
  };

  action draw() {
    const auto what = chance_.below(10);
    if (what == 0) return draw_retention();
    if (what < 4) {
      take claim;
      claim.limit = 2;
      claim.match_hidden = true;
      claim.order = chance_.chance(500) ? take_order::lifo : take_order::fifo;
      claim.hide = std::chrono::seconds(chance_.between(1, 3));
      return claim;
    }
    own_ = chance_.chance(200);
    for (std::uint32_t n = 0; n < 2; ++n) bodies.insert({index, n});
    return items(2, own_ ? std::optional<duration>(std::chrono::seconds(chance_.between(1, 20))) : std::nullopt);
  }
  action draw_retention() {
    retention_ = std::chrono::seconds(chance_.between(3, 20));
    for (auto& [at, m] : expected_) {
      m.was_due = m.was_due || m.expires <= now;
      if (!m.own) m.expires = m.sent + retention_;
    }
    queue::configure what;
    what.to.named = bit_of(setting::default_ttl);
    what.to.values.rules.default_ttl_s = static_cast<std::uint32_t>(retention_.count());
    what.applies_retention = true;
    return what;
  }

  burrow::random chance_;
  std::chrono::seconds retention_{10};
  bool own_ = false;
  std::map<place, expectation> expected_;
};

TEST_CASE("commands during a change of retention see the new expiry and keep the state whole") {
  for (const auto seed : test::seeds(20)) {
    CAPTURE(seed);
    retention_life life(seed);
    for (int n = 0; n < 150; ++n) life.step();
  }
}

} // namespace
} // namespace burrow::queue
