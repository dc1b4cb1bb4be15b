// Whole replicas, alone and in a group of three, while wall clocks are stepped.
#include "cluster/base/random.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/replica/time/clock_steps.hpp"
#include "cluster/replica/time/dates.hpp"
#include "test/support/cluster/replica_group.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

struct stepped_shard {
  explicit stepped_shard(std::uint64_t nodes)
      : size(nodes)
      , group(nodes, nodes, current_options()) {
    REQUIRE(group.leader() != 0);
    group.run(1s);
    put("first", 0s);
  }
  static replica_options current_options() {
    replica_options options;
    options.version_known = queue::version_supported;
    return options;
  }

  /// Wakes the replica as the node's clock watch does.
  void step_one(std::uint64_t node, duration by) {
    group.at(node).wall_off_ms += by.count();
    if (group.at(node).subject) group.subject(node).wake_group(group.now(group.at(node)));
  }
  void step(duration by) {
    for (std::uint64_t node = 1; node <= size; ++node) step_one(node, by);
    group.settle();
    group.run(1s);
  }
  void restart_all() {
    for (std::uint64_t node = 1; node <= size; ++node) group.start(node);
    REQUIRE(group.leader() != 0);
    group.run(1s);
  }

  void run(queue::action command, std::vector<shared_bytes> bodies = {}) {
    const auto leader = group.leader();
    const auto number = group.propose(leader, {name, {}, std::move(command)}, std::move(bodies));
    group.settle();
    REQUIRE(group.at(leader).replies.at(number).outcome.ok());
  }
  void put(const std::string& id, duration ttl, std::optional<instant> due = {}, std::optional<duration> hide = {}) {
    queue::insert command;
    queue::insert_item& item = command.items.emplace_back();
    item.name = id;
    item.ttl = ttl;
    item.due = due;
    item.hide = hide;
    run(command, {shared_bytes(std::string())});
  }
  template <class Answer, class Query>
  Answer read(Query query) {
    const auto leader = group.leader();
    const auto number = group.ask(leader, {name, std::move(query)});
    group.settle();
    return std::get<Answer>(group.at(leader).answers.at(number).outcome.value());
  }
  queue::message message(const std::string& id) {
    return read<queue::message_answer>(queue::get_message{id}).item.value();
  }
  instant date() { return read<queue::stats_answer>(queue::queue_stats{}).now; }
  instant wall(std::uint64_t node = 1) { return group.now(group.at(node)).wall; }
  replica_status status() { return group.subject(group.leader()).status(); }
  /// From the present date, rounded.
  std::int64_t minutes_until(instant time) { return std::chrono::round<std::chrono::minutes>(time - date()).count(); }

  std::uint64_t size;
  replica_group group;
  queue_ref name{"acme", "jobs"};
};

TEST_CASE("clock steps: dates follow and durations do not, also across a restart") {
  for (const std::uint64_t nodes : {1U, 3U}) {
    for (const std::chrono::minutes by : {120min, -120min}) {
      stepped_shard shard(nodes);
      const instant due = shard.wall() + 3h;
      shard.put("before", 1h, {}, 30min);
      shard.put("dated", 1h, due);
      shard.group.run(7s); // the group sleeps
      shard.step(by);
      CHECK(shard.status().clock_step == by);
      shard.put("after", 1h);
      shard.put("dated after", 1h, due);
      shard.restart_all();
      CHECK(shard.minutes_until(shard.wall()) == 0);
      CHECK(shard.minutes_until(shard.message("before").hidden_until) == 30);
      for (const auto* id : {"before", "after"}) CHECK(shard.minutes_until(shard.message(id).expires) == 60);
      for (const auto* id : {"dated", "dated after"}) {
        CHECK(shard.message(id).hidden_until == due);
        CHECK(shard.message(id).expires == due + 1h);
      }
    }
  }
}

TEST_CASE("clock steps: a step backwards that is undone while the nodes are stopped is not downtime") {
  for (const std::uint64_t nodes : {1U, 3U}) {
    for (const duration by : {duration{2h}, duration{720h}}) {
      stepped_shard shard(nodes);
      shard.put("m", 1h);
      shard.step(-by);
      for (std::uint64_t node = 1; node <= nodes; ++node) shard.group.stop(node);
      shard.step(by);
      shard.restart_all();
      CHECK(shard.minutes_until(shard.wall()) == 0);
      CHECK(shard.minutes_until(shard.message("m").expires) == 60);
    }
  }
}

TEST_CASE("clock steps: many messages whose dates were skipped become visible with their whole ttl") {
  stepped_shard shard(1);
  for (int n = 0; n < 1500; ++n) {
    shard.name.queue = n < 100 ? "q" + std::to_string(n) : "z";
    shard.put("m" + std::to_string(n), 10min, shard.wall() + 1h);
  }
  shard.step(2h);
  CHECK(shard.read<queue::stats_answer>(queue::queue_stats{}).summary.visible == 1400);
  CHECK(shard.minutes_until(shard.message("m1499").expires) == 10);
  const auto last = shard.status().last;
  shard.group.run(1min);
  CHECK(shard.status().last == last);
}

TEST_CASE("clock steps: one wrong clock changes nothing, whichever node stops") {
  for (const duration by : {duration{2h}, duration{-2h}}) {
    for (std::uint64_t stopped = 1; stopped <= 3; ++stopped) {
      stepped_shard shard(3);
      shard.put("m", 1h);
      shard.step_one(3, by);
      shard.group.run(10min);
      shard.restart_all();
      shard.put("other", 1h);
      shard.group.stop(stopped);
      shard.group.run(10min);
      CHECK(shard.minutes_until(shard.wall()) == 0);
      CHECK(shard.minutes_until(shard.message("m").expires) == 40);
      CHECK(shard.status().clock_step == 0s);
    }
  }
}

TEST_CASE("clock steps: a leader follows a majority to which its own clock does not belong") {
  stepped_shard shard(3);
  const auto follower = shard.group.leader() % 3 + 1;
  for (const auto node : {follower, follower % 3 + 1}) shard.step_one(node, 2h);
  shard.group.settle();
  shard.group.run(30s);
  CHECK(shard.status().clock_step == 2h);
}

TEST_CASE("clock steps: votes that waited for a paused candidate do not set its time back") {
  stepped_shard shard(3);
  auto& group = shard.group;
  for (std::uint64_t node = 1; node <= 3; ++node) {
    group.start(node);
    group.at(node).frozen = node != 1;
  }
  std::vector<peer_content> votes;
  auto& candidate = group.at(1);
  candidate.hears = [&](const peer_content& message) {
    if (std::get<raft::vote_answer>(std::get<raft::peer_message>(message).what).pre) return true;
    candidate.frozen = true;
    votes.push_back(message);
    return false;
  };
  group.run(1min);
  REQUIRE(votes.size() == 2);
  candidate.frozen = false;
  candidate.hears = nullptr;
  for (const auto& vote : votes) group.subject(1).received(group.now(candidate), vote);
  REQUIRE(group.leader() == 1);
  group.run(1s);
  CHECK(shard.status().clock_step == 0s);
  CHECK(std::chrono::abs(shard.status().shard_time - shard.wall()) < 2s);
}

TEST_CASE("clock steps: a vote that waited for the voter's disk counts, unless its clock looks old") {
  for (const duration behind : {0s, 4s}) {
    stepped_shard shard(3);
    auto& group = shard.group;
    group.stop(3);
    group.start(1);
    group.start(2);
    auto& voter = group.at(2);
    voter.wall_off_ms = -behind.count();
    voter.frozen = voter.hangs = true;
    voter.hears = [&](const peer_content&) {
      voter.frozen = voter.unwritten.empty(); // so that it is not the candidate
      return true;
    };
    group.run(8s);
    const auto term = group.subject(1).group().term;
    REQUIRE_FALSE(group.subject(1).group().leads);
    group.write_on(2);
    group.settle();
    CHECK(group.subject(1).group().term == term);
    CHECK(group.subject(1).group().leads == (behind == 0s));
  }
}

TEST_CASE("clock steps: reports that waited for a paused leader confirm no step") {
  clock_reading own{0s, instant{1'700'000'000'000}};
  step_follower follower({}, own.steady);
  for (int pause = 0; pause < 5; ++pause) {
    const instant reported = own.wall;
    own = {own.steady + 20s, own.wall + 20s};
    follower.observe(own.wall, reported, own);
    CHECK(follower.offsets().wall == 0s);
  }
}

TEST_CASE("clock steps: a step that only the followers saw shortens no ttl") {
  stepped_shard shard(3);
  shard.put("m", 1h);
  shard.group.run(1s);
  shard.group.stop(shard.group.leader());
  shard.step(2h);
  shard.group.run(10s);
  CHECK(shard.minutes_until(shard.wall()) == 0);
  CHECK(shard.minutes_until(shard.message("m").expires) == 60);
}

TEST_CASE("clock steps: dates follow a large step after an hour, and schedules return with the clock") {
  stepped_shard shard(1);
  const auto due = [&] { return shard.read<queue::schedules_answer>(queue::list_schedules{}).items.at(0).due; };
  shard.put("m", 5h);
  shard.step(1000h);
  shard.restart_all();
  shard.group.run(59min);
  CHECK(shard.minutes_until(shard.wall()) == 60'000);
  CHECK(shard.status().date_lag == 1000h);
  shard.group.run(1min);
  CHECK(shard.minutes_until(shard.wall()) == 0);
  shard.run(queue::change_schedule{.run = {.name = "s"}, .timing = {.every_s = 7200}});
  shard.step(-2h);
  CHECK(shard.minutes_until(due()) == 240);
  shard.step(-998h);
  shard.group.run(1h);
  CHECK(shard.minutes_until(shard.wall()) == 0);
  CHECK(shard.minutes_until(due()) == 120);
  CHECK(shard.minutes_until(shard.message("m").expires) == 180);
}

TEST_CASE("clock steps: a failure that is logged after a step backwards does not let a schedule run twice") {
  using queue::schedule_action;
  stepped_shard shard(1);
  const auto stored = [&] { return shard.read<queue::schedules_answer>(queue::list_schedules{}).items.at(0); };
  const auto next_run = [&] {
    shard.group.run(61s);
    const auto item = stored();
    return queue::schedule_run{"s", item.revision, item.due, item.due, item.due + 1min};
  };
  shard.run(queue::change_schedule{.run = {.name = "s"}, .timing = {.every_s = 60}});
  shard.run(queue::change_schedule{.action = schedule_action::skip, .run = next_run()});
  const auto refused = next_run();
  shard.step(-2h);
  shard.run(queue::change_schedule{.action = schedule_action::postpone, .run = refused, .result = "queue-full"});
  for (const bool paused : {true, false})
    shard.run(queue::change_schedule{.action = schedule_action::set_paused, .run = {.name = "s"}, .paused = paused});
  CHECK(stored().due == refused.due);
}

TEST_CASE("clock steps: under random steps and restarts, shard time keeps the pace of the steady clock") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    random chance(seed);
    stepped_shard shard(3);
    const auto start_of_time = [&] {
      shard.put("other", 1h);
      return shard.status().shard_time - shard.group.now(shard.group.at(1)).steady;
    };
    const instant start = start_of_time(), due = shard.wall() + 1000h;
    shard.put("dated", 1h, due);
    for (int round = 0; round < 20; ++round) {
      const duration by = std::chrono::minutes(static_cast<std::int64_t>(chance.below(1200)) - 600);
      for (std::uint64_t node = 1; node <= 3; ++node) {
        shard.step_one(node, by);
        shard.group.settle();
        shard.group.run(duration{static_cast<std::int64_t>(chance.below(8000))});
      }
      shard.group.run(1s);
      if (chance.chance(300)) shard.restart_all();
      REQUIRE(std::chrono::abs(start_of_time() - start) < 2s);
      REQUIRE(shard.minutes_until(shard.wall()) == 0);
      REQUIRE(shard.message("dated").hidden_until == due);
    }
  }
}

TEST_CASE("clock steps: a moved message keeps its ttl and its date, whatever offsets the two shards have") {
  constexpr instant source{1'700'000'000'000};
  for (const duration apart : {duration{0}, duration{-2h}}) {
    queue::arrive sent{{1}, {}, std::vector<queue::moved_message>(2), queue::source_clock{source, false}};
    sent.items[0].what.expires = source + 1min;
    sent.items[1].delayed_until = sent.items[1].what.due_date = source + 3h;
    queue::action command = sent;
    to_shard_time(command, source + apart, 2h);
    const auto& arrived = std::get<queue::arrive>(command);
    CHECK(arrived.items[0].what.expires == source + apart + 1min);
    CHECK(arrived.items[1].delayed_until == source + 1h);
    CHECK_FALSE(arrived.sender.has_value());
  }
}

} // namespace
} // namespace burrow::test
