// What finds nothing and changes nothing writes nothing, and is answered as if it had been logged.
#include "test/support/actor/actor_world.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>

#include <functional>

using namespace burrow;
using namespace burrow::test;
using burrow::test::actor_world;
using namespace std::chrono_literals;

namespace {

struct polled {
  actor_world w;

  template <class Reply>
  Reply ask(operation_body what) {
    const auto number = w.send(jobs, std::move(what));
    w.run(100ms);
    REQUIRE(w.answer<Reply>(number));
    return *w.answer<Reply>(number);
  }
  /// Whether so many of them write nothing.
  bool writes_nothing(const std::function<void()>& poll) {
    w.run(3s); // what earlier ones left to write
    const auto before = w.disk().sequence();
    for (int n = 0; n < 10; ++n) poll();
    w.run(3s);
    return w.disk().sequence() == before;
  }
  static queue::take claim(std::uint64_t claimed_max) {
    queue::take what;
    what.hide = 60s;
    what.fallback.claimed_max = claimed_max;
    return what;
  }
  template <class What>
  static What of(const std::string& id) {
    What what;
    what.targets.push_back({id, {}});
    return what;
  }
};

} // namespace

TEST_CASE_FIXTURE(polled, "a queue that has as many claims as it may is polled without an entry") {
  w.put(jobs, "x", 5);
  w.settle();
  for (int n = 0; n < 2; ++n) REQUIRE(ask<queue::take_reply>(claim(2)).count == 1);
  CHECK(writes_nothing([&] {
    const auto r = ask<queue::take_reply>(claim(2));
    CHECK(r.count == 0);
    CHECK(r.queue_exists);
  }));
  CHECK(ask<queue::take_reply>(claim(3)).count == 1);
}

TEST_CASE_FIXTURE(polled, "who waits at a queue that has as many claims as it may writes nothing, and is served") {
  w.put(jobs, "x", 5);
  w.settle();
  const auto first = ask<queue::take_reply>(claim(1));
  REQUIRE(first.count == 1);
  std::uint64_t held = 0;
  CHECK(writes_nothing([&] {
    if (held == 0) held = w.send(jobs, claim(1), 60s);
  }));
  CHECK_FALSE(w.result_of(held));
  w.ack(jobs, first);
  w.run(100ms);
  REQUIRE(w.answer<queue::take_reply>(held));
  CHECK(w.answer<queue::take_reply>(held)->count == 1);
}

TEST_CASE_FIXTURE(polled, "acknowledging, releasing and changing what is not there writes nothing") {
  w.put(jobs, "x");
  w.settle();
  const auto gone = ask<queue::take_reply>(claim(0));
  w.ack(jobs, gone);
  w.settle();
  for (const bool empty : {true, false}) {
    CAPTURE(empty);
    if (!empty) w.put(jobs, "y");
    w.settle();
    CHECK(writes_nothing([&] {
      CHECK(ask<queue::targets_reply>(of<queue::remove>("nobody")).items.at(0).problem == errc::message_not_found);
      auto release = of<queue::change>("nobody");
      release.hide = 0s;
      CHECK(ask<queue::targets_reply>(release).items.at(0).problem == errc::message_not_found);
      const auto late = w.ack(jobs, gone);
      w.run(100ms);
      REQUIRE(w.answer<queue::targets_reply>(late));
      CHECK(w.answer<queue::targets_reply>(late)->items.at(0).problem == errc::message_not_found);
    }));
  }
}

TEST_CASE_FIXTURE(polled, "a change that changes nothing shows the message and writes nothing") {
  operation put;
  queue::insert insert;
  insert.items.emplace_back().name = "a";
  put.bodies.emplace_back(std::string());
  put.what = std::move(insert);
  w.send(jobs, std::move(put));
  w.settle();
  CHECK(writes_nothing([&] {
    const auto r = ask<queue::targets_reply>(of<queue::change>("a"));
    REQUIRE(r.items.at(0).item);
    CHECK(r.items[0].item->revision == 1);
  }));
}

TEST_CASE_FIXTURE(polled, "emptying an empty queue, forgetting no settings and a failed guard write nothing") {
  queue::configure forget, guarded;
  forget.action = queue::configure_action::forget;
  guarded.guard.if_match = {77};
  CHECK(writes_nothing([&] {
    CHECK(ask<queue::purge_reply>(queue::purge{}).count == 0);
    CHECK(ask<queue::settings_reply>(forget).problem == errc::ok);
    CHECK(ask<queue::settings_reply>(guarded).problem == errc::etag_mismatch);
  }));
}

TEST_CASE_FIXTURE(polled, "inserts into a full queue are refused without an entry each, until there is room") {
  queue::configure bounded;
  bounded.to.named = bit_of(queue::setting::max_messages);
  bounded.to.values.rules.max_messages = 1;
  REQUIRE(ask<queue::settings_reply>(bounded).problem == errc::ok);
  const auto put = [&] {
    const auto number = w.put(jobs, "x");
    w.run(100ms);
    REQUIRE(w.answer<queue::insert_reply>(number));
    return w.answer<queue::insert_reply>(number)->items.at(0).problem;
  };
  REQUIRE(put() == errc::ok);
  REQUIRE(put() == errc::queue_full);
  CHECK(writes_nothing([&] { CHECK(put() == errc::queue_full); }));
  CHECK(ask<queue::purge_reply>(queue::purge{}).count == 1);
  CHECK(put() == errc::ok);
}

TEST_CASE("commands that seem to do nothing are done where they follow one that lets them") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    actor_world w({.seed = seed, .not_here_per_mille = seed % 3 == 0 ? 300U : 0U});
    for (int n = 0; n < 20; ++n) {
      operation put;
      queue::insert insert;
      insert.items.emplace_back().name = "a";
      put.bodies.emplace_back(std::string());
      put.what = std::move(insert);
      const auto stored = w.send(jobs, std::move(put));
      if (n % 2 == 0) w.run(50ms); // else both are under way at once, and either may be first
      queue::remove remove;
      remove.targets.push_back({"a", {}});
      const auto removed = w.send(jobs, remove);
      w.run(50ms);
      REQUIRE(w.answer<queue::insert_reply>(stored));
      REQUIRE(w.answer<queue::targets_reply>(removed));
      const auto problem = w.answer<queue::targets_reply>(removed)->items.at(0).problem;
      if (n % 2 == 0) CHECK(problem == errc::ok);
    }
  }
}

TEST_CASE_FIXTURE(polled, "a take after an insert is proposed without a read") {
  for (int n = 0; n < 3; ++n) {
    w.put(jobs, "x");
    w.run(100ms);
    const auto before = w.metrics().questions_now();
    CHECK(ask<queue::take_reply>(claim(0)).count == 1);
    CHECK(w.metrics().questions_now() == before);
    CHECK(ask<queue::take_reply>(claim(0)).count == 0);
    CHECK(w.metrics().questions_now() == before + 1);
  }
}

TEST_CASE_FIXTURE(polled, "a take writes nothing if the inserted message was deleted in the meantime") {
  const auto put = w.put(jobs, "x");
  w.run(100ms);
  const auto id = w.answer<queue::insert_reply>(put)->items.at(0).id.text26();
  REQUIRE(ask<queue::targets_reply>(of<queue::remove>(id)).items.at(0).problem == errc::ok);
  CHECK(writes_nothing([&] { CHECK(ask<queue::take_reply>(claim(0)).count == 0); }));
}
