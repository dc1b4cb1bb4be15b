// Requests that are held: who is served, when, and who is not (native.md section 6).
#include "test/support/actor/actor_world.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::test;
using burrow::test::actor_world;
using namespace std::chrono_literals;

namespace {


std::uint64_t count_of(actor_world& w, std::uint64_t number) {
  const auto* r = w.answer<queue::take_reply>(number);
  return r ? r->count : ~std::uint64_t{0};
}

operation reading() {
  operation out;
  out.queue = jobs;
  out.what = queue::list_messages{};
  return out;
}

std::vector<std::uint64_t> takers_in_turn(actor_world& w, int count) {
  std::vector<std::uint64_t> takes;
  for (int i = 0; i < count; ++i) {
    takes.push_back(w.take(jobs, 1, 60s));
    w.run(10ms);
  }
  return takes;
}

/// The first `served` have their answer, and nobody else.
void check_served(const actor_world& w, const std::vector<std::uint64_t>& takes, std::size_t served) {
  for (std::size_t i = 0; i < takes.size(); ++i) CHECK((w.result_of(takes[i]) != nullptr) == (i < served));
}

void limit_rate(actor_world& world, std::uint32_t per_second) {
  queue::configure command;
  command.to.named = queue::bit_of(queue::setting::rate);
  command.to.values.rules.rate = per_second;
  const auto number = world.send(jobs, command);
  world.run(100ms);
  REQUIRE(world.answer<queue::settings_reply>(number));
}

std::uint64_t list(actor_world& w, duration wait) { return w.send(jobs, queue::list_messages{}, wait); }

} // namespace

TEST_CASE("a held take is answered as soon as a message comes") {
  actor_world w;
  const auto take = w.take(jobs, 1, 10s);
  w.run(3s);
  CHECK_FALSE(w.result_of(take));
  w.put(jobs, "x");
  w.settle();
  CHECK(count_of(w, take) == 1);
}

TEST_CASE("the entry that brings a message also claims it for a taker that waits") {
  const auto writes = [](bool somebody_waits) {
    actor_world w;
    w.settle();
    const auto take = somebody_waits ? w.take(jobs, 1, 10s) : 0;
    w.run(100ms);
    const auto before = w.disk().sequence();
    w.put(jobs, "x");
    w.settle();
    if (somebody_waits) CHECK(count_of(w, take) == 1);
    return w.disk().sequence() - before;
  };
  CHECK(writes(true) == writes(false));
}

TEST_CASE("takers are served in the order of their arrival though some messages come in hidden") {
  actor_world w;
  const auto takes = takers_in_turn(w, 6);
  for (std::size_t i = 0; i < takes.size(); ++i) {
    queue::insert put;
    put.fallback.body_bytes_max = 100;
    put.items.resize(1);
    put.items[0].body_size = 1;
    put.items[0].hide = i % 2 == 0 ? 500ms : 0ms;
    operation o;
    o.bodies.emplace_back("x");
    o.what = std::move(put);
    w.send(jobs, std::move(o));
    w.run(2s);
    check_served(w, takes, i + 1);
  }
}

TEST_CASE("one message goes to the taker that has waited longest") {
  actor_world w;
  const auto takes = takers_in_turn(w, 4);
  for (std::size_t i = 0; i < takes.size(); ++i) {
    w.put(jobs, "x");
    w.run(20ms);
    check_served(w, takes, i + 1);
  }
}

TEST_CASE("many messages at once serve many takers") {
  actor_world w;
  std::vector<std::uint64_t> takes;
  for (int i = 0; i < 10; ++i) takes.push_back(w.take(jobs, 2, 60s));
  w.run(10ms);
  w.put(jobs, "x", 20);
  w.settle();
  for (const auto t : takes) CHECK(count_of(w, t) == 2);
}

TEST_CASE("one message answers every waiting reader and one taker") {
  actor_world w;
  const auto a = list(w, 60s), b = list(w, 60s);
  const auto take = w.take(jobs, 1, 60s), second = w.take(jobs, 1, 60s);
  w.run(10ms);
  CHECK(w.unanswered() == 4);
  w.put(jobs, "x");
  w.settle();
  CHECK(w.result_of(a));
  CHECK(w.result_of(b));
  CHECK(w.result_of(take));
  CHECK_FALSE(w.result_of(second));
}

TEST_CASE("a waiting taker's claim is not sent together with a waiting reader's read") {
  actor_world world;
  const auto reader = list(world, 60s), take = world.take(jobs, 1, 60s);
  world.run(10ms);
  const auto reads = world.metrics().questions_now(), commands = world.metrics().proposals_now();
  world.put(jobs, "x");
  for (int step = 0; step < 1000 && world.metrics().questions_now() == reads; ++step) world.steps(1);
  REQUIRE(world.metrics().questions_now() == reads + 1);
  CHECK(world.metrics().proposals_now() == commands + 1);
  world.settle();
  CHECK(world.result_of(reader));
  CHECK(count_of(world, take) == 1);
}

TEST_CASE("readers that match nothing do not keep a waiting taker from a stream of messages") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    actor_world world{{.seed = seed}};
    queue::list_messages north;
    north.match_meta = {{"region", "north"}};
    for (int reader = 0; reader < 5; ++reader) world.send(jobs, north, 60s);
    const auto take = world.take(jobs, 1, 60s);
    world.run(10ms);
    for (int message = 0; message < 200 && world.result_of(take) == nullptr; ++message) {
      world.put(jobs, "x");
      world.steps(5);
    }
    CHECK(count_of(world, take) == 1);
  }
}

TEST_CASE("a waiting taker does not wait for a read that died with the replica") {
  for (std::size_t steps = 0; steps < 40; ++steps) {
    CAPTURE(steps);
    actor_world world;
    const auto client = std::make_shared<client_presence>();
    auto reader = reading();
    reader.wait = 60s;
    reader.client = client;
    world.send(jobs, std::move(reader));
    const auto take = world.take(jobs, 1, 60s);
    world.run(10ms);
    const auto replica = world.replica_of(jobs);
    world.put(jobs, "x");
    world.steps(steps);
    client->gone = true; // so that the read is not repeated
    world.kill(replica);
    world.run(5s);
    world.put(jobs, "y");
    world.settle();
    CHECK((count_of(world, take) == 1 || world.failure(take) == errc::unknown_outcome));
  }
}

TEST_CASE("nothing is claimed for a client that has gone, and the next in line is served") {
  actor_world w;
  auto client = std::make_shared<client_presence>();
  const auto gone = w.take(jobs, 1, 60s, client);
  w.run(10ms);
  const auto next = w.take(jobs, 1, 60s);
  w.run(10ms);
  client->gone = true;
  w.put(jobs, "x");
  w.settle();
  REQUIRE(count_of(w, next) == 1);
  CHECK(w.failure(gone) == errc::timed_out);
  CHECK(w.answer<queue::take_reply>(next)->items.at(0).claims == 1);
}

TEST_CASE("a request that is withdrawn is passed over") {
  actor_world w;
  const auto gone = w.take(jobs, 1, 60s);
  w.run(10ms);
  const auto next = w.take(jobs, 1, 60s);
  w.run(10ms);
  w.withdraw_request(jobs, gone);
  w.run(10ms);
  w.put(jobs, "x");
  w.settle();
  CHECK(count_of(w, next) == 1);
  CHECK_FALSE(w.result_of(gone));
  CHECK(w.metrics().waiters_now() == 0);
}

TEST_CASE("a held request ends when its time is up, not before and a tick later at most") {
  for (const auto wait : {100ms, 777ms, 5000ms}) {
    actor_world w;
    const auto began = w.now().steady;
    const auto take = w.take(jobs, 1, wait);
    w.run(wait + 100ms);
    REQUIRE(w.answered_at(take));
    CHECK(*w.answered_at(take) >= began + wait);
    CHECK(*w.answered_at(take) <= began + wait + 50ms);
    CHECK(count_of(w, take) == 0);
  }
}

TEST_CASE("a hide that runs out wakes a waiter within a second") {
  actor_world w;
  w.put(jobs, "x");
  w.settle();
  operation o;
  queue::take first;
  first.hide = 3s;
  o.what = first;
  o.client = std::make_shared<client_presence>();
  w.send(jobs, std::move(o));
  w.settle();
  const auto hidden_at = w.now().steady;
  const auto wait = w.take(jobs, 1, 30s);
  w.run(2900ms);
  CHECK_FALSE(w.result_of(wait));
  w.run(1100ms);
  REQUIRE(count_of(w, wait) == 1);
  CHECK(*w.answered_at(wait) >= hidden_at + 3s);
  CHECK(*w.answered_at(wait) <= hidden_at + 4s);
}

TEST_CASE("a rate serves waiters in their order, and many of them cost no more writes than few") {
  const auto writes_with = [](int waiters) {
    actor_world world;
    limit_rate(world, 5);
    world.put(jobs, "x", 50);
    world.settle();
    world.take(jobs);
    world.settle();
    const auto before = world.disk().sequence();
    std::vector<std::uint64_t> takes;
    for (int n = 0; n < waiters; ++n) {
      takes.push_back(world.take(jobs, 1, 60s));
      world.settle();
    }
    world.run(2100ms);
    check_served(world, takes, 10);
    return world.disk().sequence() - before;
  };
  CHECK(writes_with(1000) == writes_with(10));
}

TEST_CASE("a waiter is served at once when the rate is removed") {
  actor_world world;
  limit_rate(world, 1);
  world.put(jobs, "x", 2);
  const auto takes = takers_in_turn(world, 2);
  check_served(world, takes, 1);
  limit_rate(world, 0);
  check_served(world, takes, 2);
}

TEST_CASE("a reader sees the end of a claim while the rate is used up") {
  actor_world world;
  limit_rate(world, 1);
  world.put(jobs, "x");
  world.settle();
  queue::take claim;
  claim.hide = 100ms;
  const auto first = world.send(jobs, claim);
  world.settle();
  REQUIRE(count_of(world, first) == 1);
  const auto take = world.take(jobs, 1, 60s), reader = list(world, 60s);
  world.run(500ms);
  CHECK(world.result_of(reader));
  CHECK_FALSE(world.result_of(take));
}

TEST_CASE("a waiting reader does not delay the claim that a rate allows") {
  actor_world world;
  limit_rate(world, 1);
  world.put(jobs, "x", 3);
  queue::list_messages north;
  north.match_meta = {{"region", "north"}};
  world.send(jobs, north, 60s);
  const auto takes = takers_in_turn(world, 2);
  check_served(world, takes, 1);
  const auto commands = world.metrics().proposals_now();
  std::size_t reads = 0;
  dynamic_cast<caf::detail::test_actor_clock&>(world.system().clock()).advance_time(1100ms); // runs no actor
  for (int step = 0; step < 1000 && world.metrics().proposals_now() == commands; ++step) {
    reads = world.metrics().questions_now();
    world.steps(1);
  }
  CHECK(world.metrics().questions_now() == reads + 1); // the list's read came with the claim
  world.settle();
  check_served(world, takes, 2);
}

TEST_CASE("a release wakes a waiter at once") {
  actor_world w;
  w.put(jobs, "x");
  w.settle();
  const auto first = w.take(jobs);
  w.settle();
  const auto wait = w.take(jobs, 1, 30s);
  w.run(10ms);
  CHECK_FALSE(w.result_of(wait));
  queue::change release;
  release.hide = duration{0};
  release.targets.resize(1);
  release.targets[0].id = w.answer<queue::take_reply>(first)->items.at(0).shown_id();
  w.send(jobs, release);
  w.run(20ms);
  CHECK(count_of(w, wait) == 1);
}

TEST_CASE("a release goes to the next in line if clients have gone") {
  actor_world w;
  w.put(jobs, "x");
  w.settle();
  const auto first = w.take(jobs);
  w.settle();
  auto client = std::make_shared<client_presence>();
  // Each would use up one of the few notices that there are.
  std::vector<std::uint64_t> gone;
  for (int i = 0; i < 5; ++i) {
    gone.push_back(w.take(jobs, 1, 60s, client));
    w.run(10ms);
  }
  const auto next = w.take(jobs, 1, 60s);
  w.run(10ms);
  client->gone = true;
  queue::change release;
  release.hide = duration{0};
  release.targets.resize(1);
  release.targets[0].id = w.answer<queue::take_reply>(first)->items.at(0).shown_id();
  w.send(jobs, release);
  w.run(20ms);
  for (const auto g : gone) CHECK(w.failure(g) == errc::timed_out);
  CHECK(count_of(w, next) == 1);
}

TEST_CASE("held requests of a tenant are bounded and cost it alone") {
  actor_world w({.waiters_per_tenant_max = 3});
  std::vector<std::uint64_t> takes;
  for (int i = 0; i < 4; ++i) takes.push_back(w.take({"acme", std::to_string(i)}, 1, 60s));
  const auto other = w.take({"other", "q"}, 1, 60s);
  w.run(20ms);
  std::size_t refused = 0;
  for (const auto t : takes) refused += w.failure(t) == errc::too_many_waiters ? 1 : 0;
  CHECK(refused == 1);
  CHECK_FALSE(w.result_of(other));
  CHECK(w.metrics().waiters_now() == 4);
}

TEST_CASE("a stream keeps one place among the held requests, whether it waits or not, until it is gone") {
  actor_world w({.waiters_per_tenant_max = 1});
  w.put(jobs, "x");
  w.settle();
  operation first = reading();
  first.waiter_slot = std::make_shared<budget_share>();
  auto seat = first.waiter_slot;
  const auto page = w.send(jobs, first);
  w.run(20ms);
  CHECK(w.answer<queue::messages_answer>(page)->items.size() == 1);
  CHECK(seat->held());
  // Nothing is held now, but the place is taken: by the stream's own next page, and against everybody else.
  auto more = first;
  more.wait = 60s;
  std::get<queue::list_messages>(more.what).from.after = w.answer<queue::messages_answer>(page)->last;
  const auto next = w.send(jobs, more);
  operation other = reading();
  other.waiter_slot = std::make_shared<budget_share>();
  const auto refused = w.send(jobs, other), taker = w.take({"acme", "empty"}, 1, 60s);
  w.run(20ms);
  CHECK_FALSE(w.result_of(next));
  CHECK(w.failure(refused) == errc::too_many_waiters);
  CHECK(w.failure(taker) == errc::too_many_waiters);
  w.put(jobs, "y");
  w.settle();
  CHECK(w.answer<queue::messages_answer>(next)->items.size() == 1);
  *seat = {};
  const auto later = w.take({"acme", "empty"}, 1, 60s);
  w.run(20ms);
  CHECK_FALSE(w.result_of(later));
}

TEST_CASE("a list that its client has already is not held, one that it has not is") {
  actor_world w;
  const auto empty = w.send(jobs, queue::list_messages{});
  w.run(20ms);
  const auto revision = w.answer<queue::messages_answer>(empty)->revision;
  REQUIRE(revision.has_value());
  operation known = reading();
  known.wait = 60s;
  known.known_revisions = {*revision + 7, *revision};
  auto unknown = known;
  unknown.known_revisions.pop_back();
  const auto at_once = w.send(jobs, known), held = w.send(jobs, unknown);
  w.run(20ms);
  REQUIRE(w.answer<queue::messages_answer>(at_once) != nullptr);
  CHECK(w.answer<queue::messages_answer>(at_once)->revision == revision);
  CHECK_FALSE(w.result_of(held));
  w.put(jobs, "x");
  w.settle();
  CHECK(w.answer<queue::messages_answer>(held)->items.size() == 1);
}

TEST_CASE("a message that comes in hidden is for those who wait for hidden ones, too, and at once") {
  actor_world w;
  queue::list_messages all;
  all.match_hidden = true;
  queue::take any;
  any.match_hidden = true;
  any.hide = 30s;
  const auto reader = w.send(jobs, all, 60s), plain_reader = list(w, 60s);
  w.run(10ms);
  const auto plain = w.take(jobs, 1, 60s), taker = w.send(jobs, any, 60s);
  w.run(10ms);
  operation put;
  queue::insert insert;
  insert.items.emplace_back().hide = 60s;
  put.bodies.emplace_back(std::string());
  put.what = std::move(insert);
  w.send(jobs, std::move(put));
  w.settle();
  CHECK(w.result_of(reader));
  CHECK(count_of(w, taker) == 1);
  CHECK_FALSE(w.result_of(plain_reader));
  CHECK_FALSE(w.result_of(plain));
}

TEST_CASE("a message that is replaced answers who waits for what it says now") {
  actor_world w;
  const auto put = [&](const std::string& region) {
    operation o;
    queue::insert insert;
    auto& item = insert.items.emplace_back();
    item.name = "a";
    item.attributes.meta["region"] = region;
    o.bodies.emplace_back(std::string());
    o.what = std::move(insert);
    w.send(jobs, std::move(o));
    w.settle();
  };
  put("south");
  queue::list_messages north;
  north.match_meta = {{"region", "north"}};
  const auto reader = w.send(jobs, north, 60s);
  w.run(10ms);
  CHECK_FALSE(w.result_of(reader));
  put("north");
  CHECK(w.result_of(reader));
}

TEST_CASE("waiting writes nothing, and idle waiters look for nothing") {
  actor_world w;
  for (int i = 0; i < 5; ++i) w.take(jobs, 1, 60s);
  w.run(2s);
  const auto before = w.disk().sequence();
  w.run(10s);
  CHECK(w.disk().sequence() == before);
  CHECK(w.unanswered() == 5);
}

TEST_CASE("whatever the order of turns, every waiting taker gets one of as many messages") {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    CAPTURE(seed);
    actor_world w({.seed = seed, .not_here_per_mille = seed % 3 == 0 ? 300U : 0U});
    std::vector<std::uint64_t> takes;
    for (int round = 0; round < 20; ++round) {
      if (w.chance().chance(500)) takes.push_back(w.take(jobs, 1, 60s));
      else w.put(jobs, "x");
      w.steps(w.chance().below(30));
    }
    const auto puts = 20 - takes.size();
    for (std::size_t i = puts; i < takes.size(); ++i) w.put(jobs, "x");
    w.run(3s);
    for (const auto t : takes) CHECK(count_of(w, t) == 1);
  }
}

TEST_CASE("a message that comes while its taker is being held is not missed, not even for a moment") {
  actor_world w;
  for (int i = 0; i < 200; ++i) {
    CAPTURE(i);
    const queue_ref queue{"acme", std::to_string(i)};
    w.put({"acme", "opens"}, "x");
    const auto take = w.take(queue, 1, 60s);
    w.steps(w.chance().below(40));
    w.put(queue, "x");
    w.settle();
    CHECK(count_of(w, take) == 1);
  }
}
