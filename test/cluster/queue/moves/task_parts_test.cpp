// Tasks with a plan: filters, waiting, purges by age, and parts on other partitions.
#include "cluster/queue/types/version.hpp"
#include "test/cluster/queue/moves/moves_fixture.hpp"
#include "test/support/queue/moves_world.hpp"

#include <array>

namespace burrow::test {
namespace {

using queue::task_state;

/// Three shards with a queue of the same name; the first is its home. step() does what their leaders do.
struct task_shards {
  std::array<moves_fixture, 3> shards;
  moves_fixture& home = shards[0];

  task_shards() {
    for (std::size_t n = 0; n < shards.size(); ++n) reset(static_cast<std::uint16_t>(n));
  }
  void reset(std::uint16_t number) {
    shards.at(number) = {};
    shards.at(number).shard = {number};
    shards.at(number).now = home.now;
    shards.at(number).run({{{}, {}, queue::set_version{queue::version_task_parts}}});
  }

  /// A redrive to `back`, which is on shard 0, of everything that the other shards have now.
  queue::redrive request(std::uint32_t rate = limits::redrive_rate_max) {
    queue::redrive command;
    command.to = "back";
    command.max_per_second = rate;
    auto& plan = command.plan.emplace();
    for (auto& one : shards) {
      plan.expected += one.stats().visible;
      if (&one != &home) plan.parts.push_back({one.shard, 0, (one.index + 1) << 16U});
    }
    return command;
  }
  queue::redrive purge(duration older_than) {
    auto command = request();
    command.to.reset();
    command.plan->older_than = older_than;
    return command;
  }
  queue::task_id start(const queue::redrive& command) {
    const auto reply = home.run_one<queue::task_reply>(command);
    REQUIRE(reply.problem == errc::ok);
    return reply.task.id;
  }
  queue::task_view view(queue::task_id task) {
    return home.ask<queue::task_answer>(queue::get_task{task}).item.value();
  }

  queue::part_report call(const queue::look_ahead_answer::part_call& request) {
    auto& partition = shards.at(request.shard.value);
    const auto part = request.change
                          ? std::optional(std::get<queue::task_reply>(partition.run({*request.change}).replies[0]).task)
                          : partition.ask<queue::task_answer>(queue::get_task{request.part}).item;
    if (!part) return {request.shard};
    return {request.shard, part->state, {part->id, part->moved, part->skipped, part->failed}};
  }
  void deliver_moves(moves_fixture& source) {
    const auto page = source.ask<queue::leaving_answer>(queue::list_leaving{home.shard, {}});
    queue::left settled{home.shard, {}};
    for (const auto& moved : page.items) settled.numbers.push_back(moved.number);
    if (!settled.numbers.empty()) source.run({{{}, {}, settled}});
  }
  void step() {
    for (auto& one : shards) one.pass(50ms);
    for (auto& one : shards) {
      for (const auto& due : queue::pending(one.state).tasks) {
        if (due.due > one.now) continue;
        const auto ahead = one.ask<queue::look_ahead_answer>(queue::look_ahead{due.task});
        queue::redrive_step command{due.task, ahead.upto, {}};
        if (ahead.call) command.report = call(*ahead.call);
        one.run_one<queue::task_reply>(command);
      }
      deliver_moves(one);
      REQUIRE(one.check() == "");
    }
  }
  template <class Condition>
  int step_until(Condition is_met) {
    int steps = 0;
    for (; !is_met(); ++steps) {
      REQUIRE(steps < 1000);
      step();
    }
    return steps;
  }
  queue::task_view finish(queue::task_id task) {
    step_until([&] { return view(task).state != task_state::running; });
    return view(task);
  }
  void fill(std::size_t count) {
    for (auto& one : shards) one.put_many(count);
  }
  std::uint64_t stored() {
    std::uint64_t count = 0;
    for (auto& one : shards) count += one.stats().visible + one.stats().claimed;
    return count;
  }
};

} // namespace

TEST_CASE_FIXTURE(task_shards, "a task counts its parts, and leaves later messages alone") {
  fill(30);
  shards[2].claim(4, 1h);
  const auto task = start(request());
  fill(5);
  const auto ended = finish(task);
  CHECK(ended.state == task_state::done);
  CHECK(ended.moved == 86);
  CHECK(ended.skipped == 4);
  CHECK(stored() == 19);
}

TEST_CASE_FIXTURE(task_shards, "the limit and the rate of a task hold across its parts") {
  fill(10);
  auto command = request(10);
  command.limit = 25;
  const auto task = start(command);
  const int steps = step_until([&] { return view(task).state != task_state::running; });
  CHECK(steps * 50 >= 2400);
  CHECK(view(task).moved == 25);
  CHECK(stored() == 5);
}

TEST_CASE_FIXTURE(task_shards, "each part of a task gets its own ids") {
  home.put(home.named({"a", "b"}));
  shards[1].put(home.named({"c", "d"}));
  shards[2].put(home.named({"e", "a"}));
  auto command = request();
  command.ids = {"missing", "a", "c", "e"};
  command.plan->parts = {{{1}, 2, 3}, {{2}, 3, 4}};
  const auto ended = finish(start(command));
  CHECK(ended.moved == 3);
  CHECK(ended.failed == 1);
  CHECK(shards[2].get("a").has_value());
}

TEST_CASE_FIXTURE(task_shards, "cancelling a task stops its part, and the next task waits for that") {
  shards[1].put_many(50);
  shards[2].put_many(50);
  const auto first = start(request(20));
  step_until([&] { return view(first).moved > 0; });
  CHECK(home.run_one<queue::task_reply>(request()).problem == errc::task_running);
  CHECK(home.run_one<queue::task_reply>(queue::cancel_task{first}).task.state == task_state::cancelled);
  const auto second = finish(start(request()));
  CHECK(view(first).state == task_state::cancelled);
  CHECK(view(first).moved < 10);
  CHECK(view(first).moved + second.moved == 100);
}

TEST_CASE_FIXTURE(task_shards, "a delayed request does not start the part of a cancelled task") {
  shards[1].put_many(5);
  const auto task = start(request());
  step();
  const auto delayed = home.ask<queue::look_ahead_answer>(queue::look_ahead{task}).call.value();
  home.run_one<queue::task_reply>(queue::cancel_task{task});
  step();
  CHECK(call(delayed).state == task_state::cancelled);
  step();
  CHECK(stored() == 5);
  CHECK(queue::pending(home.state).tasks.empty());
}

TEST_CASE_FIXTURE(task_shards, "a part that its partition lost starts again") {
  shards[1].put_many(20);
  const auto task = start(request(20));
  step_until([&] { return view(task).moved > 2; });
  const auto counted = view(task).moved;
  reset(1); // as a rebuild leaves it: messages, but no tasks
  shards[1].put_many(7);
  CHECK(finish(task).moved == counted + 7);
  CHECK(stored() == 0);
}

TEST_CASE_FIXTURE(task_shards, "the home takes no report during the hold of a backup") {
  shards[1].put_many(5);
  const auto task = start(request());
  step();
  home.run({{{}, {}, queue::hold_arrivals{2s}}});
  for (int n = 0; n < 20; ++n) step();
  CHECK(stored() == 0);
  CHECK(view(task).moved == 0);
  CHECK(finish(task).moved == 5);
}

TEST_CASE_FIXTURE(task_shards, "selective redrives wait for each other, and keep to their filter") {
  for (std::uint64_t number = 1; number <= 6; ++number) home.bring(number, 0);
  home.put_many(3);
  const auto selective = [&](const queue::task_filter& filter, std::uint64_t limit) {
    auto command = request(10);
    command.plan->parts.clear();
    command.plan->filter = filter;
    command.limit = limit;
    return start(command);
  };
  const auto first = selective({"from", {}, {}}, 4), cancelled = selective({{}, "none", {}}, 0);
  const auto hidden = selective({"from", {}, {"other*"}}, 0), last = selective({{}, "max_claims", {"fr*"}}, 0);
  home.run_one<queue::task_reply>(queue::cancel_task{cancelled});
  step_until([&] { return view(first).moved == 3; });
  CHECK(view(last).state == task_state::running);
  CHECK(view(last).moved == 0);
  CHECK(finish(last).moved == 2);
  CHECK(view(hidden).moved + view(hidden).skipped + view(cancelled).moved == 0);
  CHECK(stored() == 3);

  for (std::size_t n = 0; n < queue::unfinished_tasks_max; ++n) selective({"from", {}, {}}, 0);
  auto refused = request();
  refused.plan->filter.from = "from";
  CHECK(home.run_one<queue::task_reply>(refused).problem == errc::busy);
}

TEST_CASE_FIXTURE(task_shards, "a purge deletes old messages beside a redrive, and is forgotten after a day") {
  fill(1200);
  shards[1].claim(10, 1h);
  for (auto& one : shards) one.pass(10s);
  fill(2);
  const auto redrive = start(request(1));
  home.run_one<queue::task_reply>(queue::cancel_task{redrive});
  const auto task = start(purge(5s));
  CHECK(home.run_one<queue::task_reply>(purge(5s)).problem == errc::task_running);
  auto slow = request(1);
  slow.plan->parts.clear();
  slow.ids = {"none"};
  start(slow);
  CHECK(finish(task).moved == 3600);
  CHECK(stored() == 6);
  CHECK(home.ask<queue::tasks_answer>(queue::list_tasks{}).items.size() == 2);
  const auto listed = [](moves_fixture& one, const queue_ref& of) {
    return one.ask<queue::purges_answer>(queue::list_purges{of, {}}).items.size();
  };
  CHECK(listed(home, {}) + listed(home, {"ann", {}}) + listed(home, home.ref) == 3);
  CHECK(listed(home, {"an", {}}) + listed(home, {"ann", "on"}) + listed(shards[1], {}) == 0);
  home.pass(queue::purge_kept_for + 1s);
  home.tick();
  CHECK(listed(home, {}) == 0);
  CHECK(home.check() == "");
}

TEST_CASE_FIXTURE(task_shards, "deleting a queue removes its running and waiting tasks") {
  home.run_one<queue::settings_reply>(queue::configure{});
  fill(5);
  start(request(1));
  auto waiting = request();
  waiting.plan->filter.reason = "none";
  start(waiting);
  start(purge(0s));
  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  home.run_one<queue::settings_reply>(deletion);
  CHECK(queue::pending(home.state).tasks.empty());
  CHECK(home.ask<queue::tasks_answer>(queue::list_tasks{}).items.empty());
  CHECK(home.ask<queue::purges_answer>(queue::list_purges{}).items.empty());
  CHECK(home.check() == "");
}

namespace {

/// Sends the command until its shard has replied.
template <class Reply>
Reply reply_in(moves_world& world, shard_id shard, const queue::action& command, const std::string& body = {}) {
  for (int attempt = 0; attempt < 100; ++attempt) {
    auto bodies = body.empty() ? std::vector<shared_bytes>{} : std::vector{shared_bytes(body)};
    const auto call = world.propose(shard, {{"acme", "dead"}, {}, command}, std::move(bodies));
    world.run(100ms);
    const auto reply = call ? world.replies().find({shard, *call}) : world.replies().end();
    if (reply != world.replies().end() && reply->second.ok()) return std::get<Reply>(reply->second.value());
  }
  FAIL("the shard never replied");
  return {};
}

} // namespace

TEST_CASE("the counts of a task with parts are exact through crashes and lost calls") {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    moves_world world({.seed = seed, .shards = 3, .version = queue::version_task_parts, .not_here_per_mille = 100});
    for (std::uint16_t n = 0; n < 24; ++n) {
      const std::string name = "m" + std::to_string(n);
      auto post = machine_fixture::named({name});
      post.items[0].body_size = static_cast<std::uint32_t>(name.size());
      post.items[0].body_hash = hash_of(name);
      post.items[0].guard.if_none_match = true;
      reply_in<queue::insert_reply>(world, {static_cast<std::uint16_t>(1 + n % 3)}, post, name);
    }
    queue::redrive command;
    command.to = "back";
    command.to_shard = {2};
    command.max_per_second = 10;
    command.plan.emplace().parts = {{{2}, 0, ~std::uint64_t{0}}, {{3}, 0, ~std::uint64_t{0}}};
    const auto task = reply_in<queue::task_reply>(world, {1}, command).task.id; // also in the refusal of a retry
    world.run(10s);
    world.heal();
    world.run(30s);
    const auto ended = reply_in<queue::task_reply>(world, {1}, queue::cancel_task{task}).task;
    CHECK(world.wrong() == "");
    CHECK(ended.state == task_state::done);
    CHECK(ended.moved == 24);
    CHECK(world.check().running_tasks() + world.check().leaving() == 0);
  }
}

} // namespace burrow::test
