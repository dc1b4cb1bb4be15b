#include "cluster/replica/moves.hpp"

#include "test/support/cluster/replica_part.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

const queue_ref dead{"acme", "dead"}, same_shard{"acme", "here"}, there{"acme", "there"};
constexpr queue::task_id task{5};

struct task_bench : test::replica_part {
  task_bench() { due.tasks.push_back({dead, task, {}}); }

  /// What the driver's own read finds; nothing if it has not begun one.
  std::optional<queue::task_id> look(result<queue::answer> found) {
    const auto asked = reads.drop_all();
    REQUIRE(asked.size() == 1);
    REQUIRE(move_driver::is_own(asked[0]));
    return moves.read_done({asked[0], std::move(found), {}});
  }
  static queue::look_ahead_answer two_elsewhere() {
    queue::look_ahead_answer out;
    out.runs = true;
    out.upto = 9;
    out.ask = {{{3}, "a", same_shard, {2}}, {{4}, "b", there, {3}}, {{6}, "c", same_shard, {2}}};
    return out;
  }
  void pass(duration time) { in.now.steady += time; }

  response_bodies bodies{in};
  read_queue reads{in, bodies};
  move_driver moves{in, reads};
  queue::pending_work due;
};

result<queue::answer> looked_at(std::vector<bool> names) {
  return queue::answer{queue::names_answer{std::move(names)}};
}

} // namespace

TEST_CASE("a task takes its next step when every shard has said which names are taken there") {
  task_bench b;
  b.moves.start_tasks(b.due);
  b.moves.start_tasks(b.due); // one look at a time
  CHECK_FALSE(b.look(queue::answer{task_bench::two_elsewhere()}));
  const auto calls = b.take<call_effect>();
  REQUIRE(calls.size() == 2);
  CHECK(calls[0].to == shard_id{2});
  CHECK(calls[1].to == shard_id{3});
  const auto number = [&](std::size_t i) { return std::get<question>(calls[i].what).from; };
  CHECK_FALSE(b.moves.called(number(0), looked_at({false, true})));
  CHECK_FALSE(b.moves.called(number(0), looked_at({false, true}))); // an answer that came twice
  CHECK(b.moves.called(number(1), looked_at({true})) == task);
  const auto step = b.moves.next_step(task);
  CHECK(step.queue == dead);
  const auto& what = std::get<queue::redrive_step>(step.what);
  CHECK(what.upto == 9);
  CHECK(what.taken == std::vector<place>{{6}, {4}});
  CHECK(b.moves.is_driving(task));
  b.moves.step_applied(task);
  CHECK_FALSE(b.moves.is_driving(task));
}

TEST_CASE("a task that asks nobody takes its step at once, and one that has nothing to do is let go") {
  task_bench b;
  b.moves.start_tasks(b.due);
  queue::look_ahead_answer ahead;
  ahead.runs = true;
  CHECK(b.look(queue::answer{ahead}) == task);
  b.moves.step_applied(task);
  b.moves.start_tasks(b.due);
  CHECK_FALSE(b.look(queue::answer{queue::look_ahead_answer{}}));
  CHECK_FALSE(b.moves.is_driving(task));
}

TEST_CASE("a task whose call fails or is not answered is put off, and begins anew") {
  task_bench b;
  for (const bool answered : {true, false}) {
    b.moves.start_tasks(b.due);
    CHECK_FALSE(b.look(queue::answer{task_bench::two_elsewhere()}));
    const auto calls = b.take<call_effect>();
    REQUIRE(calls.size() == 2);
    b.in.due_stale = false;
    if (answered) {
      CHECK_FALSE(b.moves.called(std::get<question>(calls[0].what).from, result<queue::answer>{errc::not_leader}));
    } else {
      b.pass(*b.moves.wake(true) - b.in.now.steady);
      CHECK_FALSE(b.moves.start_reads());
    }
    CHECK(b.in.due_stale);
    CHECK_FALSE(
        b.moves.called(std::get<question>(calls[1].what).from, looked_at({true}))); // of the look that was given up
    b.moves.start_tasks(b.due);
    CHECK(b.reads.size() == 0);
    b.pass(200ms);
  }
  b.moves.start_tasks(b.due);
  CHECK(b.reads.size() == 1);
}

TEST_CASE("only a purge begins a step while there is no room to move") {
  task_bench b;
  b.due.moving = limits::moves_open_max;
  b.moves.start_tasks(b.due);
  CHECK(b.reads.size() == 0);
  b.due.tasks.push_back({dead, {queue::purge_id_bit | 1U}, {}});
  b.moves.start_tasks(b.due);
  CHECK(b.reads.size() == 1);
}

TEST_CASE("a reply waits until what its command moves has left, or for a second") {
  task_bench b;
  queue::take_reply begun;
  begun.moves = {{{2}, {1, 1}}, {{2}, {1, 2}}};
  for (std::uint64_t who = 1; who <= 2; ++who) {
    b.moves.expect({who}, begun);
    b.moves.reply({{who}, queue::reply{begun}, {}});
  }
  b.moves.reply({{3}, queue::reply{queue::take_reply{}}, {}});
  auto given = b.take<reply_effect>();
  REQUIRE(given.size() == 1);
  CHECK(given[0].to == correlation_id{3});
  b.moves.left({{2}, {{1, 1}}});
  CHECK(b.take<reply_effect>().empty());
  b.moves.left({{2}, {{1, 2}}});
  CHECK(b.take<reply_effect>().size() == 2);
  b.moves.expect({4}, begun);
  b.moves.reply({{4}, queue::reply{begun}, {}});
  b.pass(limits::move_answer_max);
  b.moves.reply_overdue();
  CHECK(b.take<reply_effect>().size() == 1);
}
