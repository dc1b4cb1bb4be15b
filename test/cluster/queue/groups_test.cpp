// Groups of messages: what comes out when (native.md section 11.3), and what it costs. That all that is stored of them
// fits together, whatever happens to a queue, is model_test.cpp's affair.
#include "cluster/queue/records/idempotency_records.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

using namespace burrow;
using namespace burrow::queue;
using namespace std::chrono_literals;

namespace {

struct grouped_queue : test::machine_fixture {
  explicit grouped_queue(group_mode mode, std::uint32_t bound = 0, std::uint16_t version = version_supported) {
    run({{{}, {}, set_version{version}}});
    REQUIRE(set(mode, bound) == errc::ok);
  }

  errc set(group_mode mode, std::uint32_t bound = 0) {
    configure what;
    what.action = configure_action::merge;
    what.to.named = bit_of(setting::groups) | bit_of(setting::max_group_claimed);
    what.to.values.rules.groups = mode;
    what.to.values.rules.max_group_claimed = bound;
    return run_one<settings_reply>(what).problem;
  }
  /// Each word is a message: the letter is its group, `-` for none.
  void send(const std::string& names, std::optional<duration> hide = {}) {
    std::vector<std::string> words;
    for (std::size_t at = 0; at < names.size(); at += 3) words.push_back(names.substr(at, 2));
    auto what = named(words);
    for (auto& item : what.items) {
      if (item.name[0] != '-') item.attributes.group = item.name.substr(0, 1);
      item.hide = hide;
    }
    for (const auto& item : put(what).items) REQUIRE(item.problem == errc::ok);
  }
  std::string names(const take_reply& taken) {
    std::string out;
    for (const auto& m : taken.items) out += (out.empty() ? "" : " ") + m.name;
    CHECK(check() == "");
    return out;
  }
  std::string get(std::uint32_t limit = 10, duration hide = 30s) { return names(claim(limit, hide)); }
  void done(const std::string& name) {
    CHECK(run_one<targets_reply>(queue::remove{{{name, {}}}}).items[0].problem == errc::ok);
    CHECK(check() == "");
  }
  void release(const std::string& name, duration hide = 0s) {
    CHECK(run_one<targets_reply>(change{{{name, {}}}, {}, hide}).items[0].problem == errc::ok);
    CHECK(check() == "");
  }
};

} // namespace

TEST_CASE("a group stays in order, and a hidden message holds back only what follows it") {
  grouped_queue q(group_mode::fifo);
  q.send("a1 a2 b1 a3 -1");
  CHECK(q.get(1) == "a1");
  CHECK(q.get() == "b1 -1");
  CHECK(q.get() == "");
  CHECK(q.stats().blocked == 2);
  q.done("a1");
  CHECK(q.get(1) == "a2");
  q.release("a2");
  CHECK(q.get() == "a2 a3");
  q.done("a2"); // a3 is in flight still
  q.send("a4");
  CHECK(q.get() == "");
  q.done("a3");
  CHECK(q.get() == "a4");
}

TEST_CASE("of three that were received one is held longer: what comes before it is delivered again") {
  const std::vector<std::string> again{"", "a1", "a1 a2"};
  for (std::size_t held = 0; held < 3; ++held) {
    grouped_queue q(group_mode::fifo);
    q.send("a1 a2 a3");
    REQUIRE(q.get(10, 1s) == "a1 a2 a3");
    q.release("a" + std::to_string(held + 1), 60s);
    q.pass(2s);
    CHECK(q.get() == again[held]);
  }
}

TEST_CASE("delayed messages hold back their group, and what expires or dies lets it go") {
  grouped_queue q(group_mode::fifo);
  q.send("a1", 10s);
  q.send("a2 b1");
  CHECK(q.get() == "b1");
  CHECK_FALSE(q.ask<look_answer>(look{}).maybe);
  q.pass(10s);
  CHECK(q.get(1) == "a1");
  q.run_one<targets_reply>(change{{{"a1", {}}}, 5s, {}}); // its ttl ends before its claim
  q.pass(6s);
  CHECK(q.ask<look_answer>(look{}).maybe);
  CHECK(q.get() == "a2");
}

TEST_CASE("a take costs the same however many messages of a group are held back") {
  const auto cost = [](std::size_t blocked) {
    grouped_queue q(group_mode::fifo);
    for (std::size_t n = 0; n < blocked; n += 500) {
      auto what = q.items(std::min<std::size_t>(500, blocked - n));
      for (auto& item : what.items) item.attributes.group = "deep";
      q.put(what);
    }
    REQUIRE(q.claim(1, 60s).count == 1);
    q.send("b1 c1");
    q.state.gets = q.state.scans = 0;
    REQUIRE(q.claim(10, 60s).count == 2);
    return std::pair(q.state.gets, q.state.scans);
  };
  CHECK(cost(10) == cost(5000));
}

TEST_CASE("a group stays in order also beyond those that its record names, whoever goes or comes back") {
  for (const auto mode : {group_mode::fifo, group_mode::fair}) {
    grouped_queue q(mode);
    std::string sent;
    for (char c = 'A'; c <= 'Z'; ++c) sent += std::string(sent.empty() ? "a" : " a") + c;
    q.send(sent);
    for (const char c : std::string("BCZKLDEFGHIJ")) q.done(std::string("a") + c);
    q.send("a1 a2");
    REQUIRE(q.get(1) == "aA");
    q.release("aA");
    CHECK(q.get(30) == "aA aM aN aO aP aQ aR aS aT aU aV aW aX aY a1 a2");
  }
}

TEST_CASE("an entry on a cold state is loaded in a few rounds, however many groups it is about") {
  for (const auto mode : {group_mode::fair, group_mode::fifo}) {
    grouped_queue q(mode);
    for (int round = 0; round < 3; ++round) {
      auto what = q.items(300);
      for (std::size_t n = 0; n < 300; ++n) what.items[n].attributes.group = "g" + std::to_string(n % 100);
      q.put(what);
    }
    q.state.is_cold = [] { return true; };
    const auto rounds = [&](const std::vector<queue::command>& commands) {
      q.state.forget_loaded();
      for (int n = 0;; ++n) {
        REQUIRE(n < 200);
        const auto out = queue::apply({q.shard, {q.index + 1}, q.now}, {commands}, q.state);
        q.state.load(out.missing);
        if (!out.missing.empty()) continue;
        q.run(commands);
        return n;
      }
    };
    take ten;
    ten.limit = 10;
    ten.hide = 30s;
    CHECK(rounds(std::vector<queue::command>(15, {q.ref, {}, ten})) <= 8);
    queue::remove done;
    for (const auto& reply : q.last.replies)
      for (const auto& m : std::get<take_reply>(reply).items) {
        auto& one = done.targets.emplace_back();
        one.id = m.shown_id();
        one.guard.receipt_place = m.place;
      }
    REQUIRE(done.targets.size() >= 100);
    CHECK(rounds({{q.ref, {}, done}}) <= 8);
    auto more = q.items(100);
    for (std::size_t n = 0; n < 100; ++n) more.items[n].attributes.group = "g" + std::to_string(n);
    CHECK(rounds({{q.ref, {}, more}}) <= 8);
  }
}

TEST_CASE("an acknowledgement on a cold state loads only the messages that move up") {
  grouped_queue q(group_mode::fifo);
  auto what = q.items(100);
  for (std::size_t n = 0; n < 100; ++n) what.items[n].attributes.group = "g" + std::to_string(n % 10);
  q.put(what);
  static_cast<void>(q.get(10));
  queue::remove done;
  for (const auto& m : std::get<take_reply>(q.last.replies[0]).items)
    done.targets.emplace_back().guard.receipt_place = m.place;
  q.state.is_cold = [] { return true; };
  std::size_t messages = 0;
  for (int round = 0; round < 8; ++round) {
    const auto out = queue::apply({q.shard, {q.index + 1}, q.now}, {{{q.ref, {}, done}}}, q.state);
    for (const auto& one : out.missing) messages += one.key && queue::key::is_message(*one.key) ? 1 : 0;
    q.state.load(out.missing);
  }
  CHECK(messages == 20);
}

TEST_CASE("groups take turns, and none has more in flight than it may") {
  grouped_queue q(group_mode::fair, 2);
  q.send("a1 a2 a3 a4 b1 c1 b2");
  CHECK(q.get(5) == "a1 b1 c1 a2 b2");
  CHECK(q.get() == "");
  CHECK(q.stats().blocked == 2);
  q.done("a2");
  CHECK(q.last.effects.size() == 1); // who waits hears that a group is below its bound again
  CHECK(q.get() == "a3");
  REQUIRE(q.set(group_mode::fair, 0) == errc::ok);
  CHECK(q.get() == "a4");
}

TEST_CASE("in a fair queue, only what no take could get is blocked") {
  for (const std::uint32_t limit : {0U, 1U, 3U, 12U, 50U}) {
    CAPTURE(limit);
    grouped_queue q(group_mode::fair, limit);
    auto sent = q.items(45);
    for (std::size_t n = 0; n < 44; ++n) sent.items[n].attributes.group = n < 2 ? "a" : n < 13 ? "b" : "c";
    q.put(sent);
    REQUIRE(q.claim(2, 60s).count == 2);
    const std::uint64_t blocked = q.stats().blocked;
    CHECK(blocked == 43 - q.claim(100, 60s).count);
    CHECK(q.stats().blocked == blocked);
  }
}

TEST_CASE("a long line of groups does not make too many messages blocked") {
  grouped_queue q(group_mode::fair, 2);
  auto sent = q.items(300);
  for (std::size_t n = 0; n < 300; ++n) sent.items[n].attributes.group = "g" + std::to_string(n % 100);
  q.put(sent);
  CHECK(q.stats().blocked == 100);
}

TEST_CASE("a group that holds nearly all that is in flight lets others pass") {
  grouped_queue q(group_mode::fair);
  std::string many = "a0";
  for (char c = '1'; c < '9'; ++c) many += std::string(" a") + c;
  q.send(many);
  REQUIRE(q.claim(8, 60s).count == 8);
  q.send("b1 c1 b2 c2 b3 c3");
  // It holds eight of eight, and passes as many times.
  CHECK(q.get(6) == "b1 c1 b2 c2 b3 c3");
  CHECK(q.get() == "a8");
}

TEST_CASE("a hidden message of a group ends the fresh part, too") {
  std::uint16_t version = version_supported;
  SUBCASE("in the latest version, where any delayed message does") {}
  SUBCASE("in version 4") { version = 4; }
  grouped_queue q(group_mode::fifo, 0, version);
  q.send("-1");
  q.send("a1", 5s);
  q.send("-2 a2");
  CHECK(q.check() == "");
  CHECK(q.get(1) == "-1");
  q.pass(5s);
  CHECK(q.get() == "a1 -2 a2"); // what follows it is found when it is shown
}

TEST_CASE("a queue that holds messages goes over to groups and back") {
  grouped_queue q(group_mode::none);
  q.send("a1 a2 b1 -1 a3");
  CHECK(q.get(1) == "a1");
  for (const auto mode : {group_mode::fair, group_mode::fifo, group_mode::none, group_mode::fifo}) {
    REQUIRE(q.set(mode) == errc::ok);
    CHECK(q.check() == "");
  }
  CHECK(q.get() == "b1 -1");
  REQUIRE(q.set(group_mode::none) == errc::ok);
  CHECK(q.get() == "a2 a3");
}

TEST_CASE("what an order of groups does not allow is refused") {
  grouped_queue q(group_mode::fifo);
  q.send("a1 a2");
  take what;
  what.hide = 5s;
  what.order = take_order::lifo;
  CHECK(q.run_one<take_reply>(what).problem == errc::invalid_parameter);
  what.order = take_order::queue_default;
  what.match_hidden = true;
  CHECK(q.run_one<take_reply>(what).problem == errc::invalid_parameter);
  configure both;
  both.action = configure_action::merge;
  both.to.named = bit_of(setting::priorities);
  both.to.values.rules.priorities = 3;
  CHECK(q.run_one<settings_reply>(both).problem == errc::invalid_settings);
  test::machine_fixture old; // an older program must not come to see it
  configure groups;
  groups.to.named = bit_of(setting::groups);
  groups.to.values.rules.groups = group_mode::fifo;
  CHECK(old.run_one<settings_reply>(groups).problem == errc::busy);
}

TEST_CASE("a message that is put into another group goes to its end") {
  grouped_queue q(group_mode::fifo);
  q.send("a1 a2 b1");
  const auto id = q.read("a1").id;
  auto what = q.named({"a1"});
  what.items[0].attributes.group = "b";
  CHECK(q.put(what).items[0].status == insert_status::replaced);
  CHECK(q.read("a1").id == id);
  CHECK(q.get() == "a2 b1 a1");
}

TEST_CASE("an id stores one message, as long as it counts") {
  grouped_queue q(group_mode::fifo);
  const auto send = [&](const std::string& group, const std::string& id, once_in once = once_in::queue) {
    auto what = q.items(1);
    what.items[0].attributes.group = group;
    what.items[0].attributes.producer = id;
    what.items[0].once = once;
    what.bounds.window = 300s;
    auto made = q.put(what).items[0];
    CHECK(q.check() == "");
    return made;
  };
  q.pass(1s); // or it would be removed the moment that it no longer counts
  const auto first = send("a", "x");
  REQUIRE(first.status == insert_status::created);
  q.claim(1, 30s);
  q.take_away(1);
  auto again = send("b", "x");
  CHECK(again.status == insert_status::duplicate);
  CHECK(again.id == first.id);
  CHECK(again.place == first.place);
  CHECK(send("a", "x", once_in::group).status == insert_status::created);
  CHECK(send("b", "x", once_in::group).status == insert_status::created);
  CHECK(send("b", "x", once_in::group).status == insert_status::duplicate);
  q.pass(299s);
  CHECK(send("a", "x").status == insert_status::duplicate);
  q.pass(1s);
  CHECK(send("a", "x").status == insert_status::created);
  q.run_one<purge_reply>(purge{});
  CHECK(send("a", "x").status == insert_status::duplicate);
  q.run_one<purge_reply>(purge{true});
  CHECK(send("a", "x").status == insert_status::created);
  q.pass(400s);
  q.run_one<purge_reply>(purge{});
  q.tick();
  CHECK(q.check() == "");
  for (const auto& [key, value] : q.state.pairs) CHECK(key[0] != key::remembered_family);
}

TEST_CASE("an attempt to receive that comes again gets the same, unless something has happened to it") {
  grouped_queue q(group_mode::fifo);
  q.send("a1 a2 a3");
  take what;
  what.limit = 2;
  what.hide = 10s;
  what.idempotency_key = "attempt 1";
  what.attempt = true;
  what.bounds = {300s, 100, 0};
  const auto first = q.run_one<take_reply>(what);
  REQUIRE(q.names(first) == "a1 a2");
  q.pass(6s);
  const auto again = q.run_one<take_reply>(what);
  CHECK(q.names(again) == "a1 a2");
  CHECK(again.items[0].claim == first.items[0].claim);
  CHECK(again.items[0].claims == 1);
  CHECK(again.now == first.now);
  q.pass(6s); // hidden anew since
  CHECK(q.get() == "");
  q.done("a1");
  CHECK(q.names(q.run_one<take_reply>(what)) == ""); // a2 is still held by the first one
  q.pass(20s);
  CHECK(q.names(q.run_one<take_reply>(what)) == "a2 a3");
}

TEST_CASE("who comes too late with a receipt is told so where that is asked for") {
  grouped_queue q(group_mode::fifo);
  q.send("a1");
  const auto taken = q.claim(1, 1s).items[0];
  target t;
  t.guard.receipt = taken.claim;
  t.guard.receipt_place = taken.place;
  t.guard.held = true;
  q.pass(2s);
  CHECK(q.run_one<targets_reply>(queue::remove{{t}}).items[0].problem == errc::receipt_stale);
  t.guard.held = false;
  CHECK(q.run_one<targets_reply>(queue::remove{{t}}).items[0].problem == errc::ok);
}
