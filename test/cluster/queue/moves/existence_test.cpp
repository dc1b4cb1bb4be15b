// Dead letters under an SQS rule, and moves into queues that have been deleted.
#include "cluster/queue/types/compat/settings_guard.hpp"
#include "test/cluster/queue/moves/sqs_fixture.hpp"

namespace burrow::queue {
namespace {

using namespace std::chrono_literals;

struct existence_fixture : test::sqs_fixture {
  existence_fixture() {
    upgrade();
    create(ref);
  }
  task_view redrive_into_nothing(shard_id where) {
    redrive what;
    what.to = "deleted";
    what.to_shard = where;
    what.max_per_second = limits::redrive_rate_max;
    what.needs_queue = true;
    const auto id = run_one<task_reply>(what).task.id;
    pass(1s);
    return run_one<task_reply>(redrive_step{id, ~std::uint64_t{0}, {}}).task;
  }
  std::vector<place> places() {
    std::vector<place> out;
    for (const auto& m : list().items) out.push_back(m.place);
    return out;
  }
};

TEST_CASE_FIXTURE(existence_fixture, "under an SQS rule a late delete succeeds, and the next claim dead-letters") {
  create(dead);
  set_policy(test::here);
  send(3);
  const message late = fail_one();
  CHECK(stats().visible == 3);
  target receipt;
  receipt.guard.receipt = late.claim;
  receipt.guard.receipt_place = late.place;
  CHECK(run_one<targets_reply>(remove{{receipt}}).items[0].problem == errc::ok);
  const message failed = fail_one();
  CHECK(list_of("dead").empty());
  CHECK(claim(10, 1s).count == 1);
  REQUIRE(list_of("dead").size() == 1);
  CHECK(list_of("dead")[0].id == failed.id);
  CHECK(list_of("dead")[0].first_claimed == failed.first_claimed);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(existence_fixture, "a claim that only dead-letters is logged") {
  create(dead);
  set_policy(test::here);
  send();
  fail_one();
  take keyed;
  keyed.hide = 1s;
  keyed.idempotency_key = "attempt";
  CHECK_FALSE(fruitless({shard, {index + 1}, now}, {ref, {}, keyed}, state));
}

TEST_CASE_FIXTURE(existence_fixture, "the time of the first claim stays") {
  send();
  const instant first = now;
  CHECK(fail_one().first_claimed == first);
  CHECK(fail_one().first_claimed == first);
}

TEST_CASE_FIXTURE(test::sqs_fixture, "version 4 stores no time of the first claim") {
  upgrade(version_first_claim - 1);
  send();
  CHECK(fail_one().first_claimed == no_instant);
}

TEST_CASE_FIXTURE(existence_fixture, "a message stays in its queue while its dead-letter queue does not exist") {
  set_policy(test::here);
  send();
  for (std::uint32_t n = 1; n <= 3; ++n) CHECK(fail_one().claims == n);
  create(dead);
  CHECK(list_of("dead").empty());
  CHECK(claim(1, 1s).count == 0);
  CHECK(list_of("dead").size() == 1);
  rule(1, test::here); // a native rule needs no settings
  delete_queue(dead);
  send();
  fail_one();
  CHECK(list_of("dead").size() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(existence_fixture, "a dead letter that another shard refuses is delivered again, in its order") {
  create(ref, group_mode::fifo);
  set_policy(test::far);
  send(2, "g");
  const message first = fail_one();
  for (std::uint32_t n = 2; n <= 3; ++n) {
    const auto none = claim(10, 1s);
    CHECK((none.count == 0 && none.more && none.moves.size() == 1));
    refuse_all();
    CHECK(check() == "");
    const message again = fail_one();
    CHECK((again.place == first.place && again.claims == n && !again.dead_letter));
  }
}

TEST_CASE_FIXTURE(existence_fixture, "a claim that delivers another group also waits for a fifo dead letter") {
  create(ref, group_mode::fifo);
  set_policy(test::far);
  auto delayed = items(1);
  delayed.items[0].attributes.group = "b";
  delayed.items[0].hide = 500ms;
  put(delayed);
  send(2, "a");
  REQUIRE(fail_one().attributes.group == "a");
  const auto other = claim(10, 1s);
  REQUIRE(other.count == 1);
  CHECK(other.items[0].attributes.group == "b");
  CHECK(other.moves.size() == 1);
}

TEST_CASE_FIXTURE(existence_fixture, "a dead letter that moves at its expiry does not expire on arrival") {
  set_retention(ref, 60s);
  set_retention(dead, 60s);
  set_policy(test::here);
  send();
  fail_one();
  pass(60s);
  tick();
  const auto moved = list_of("dead");
  REQUIRE(moved.size() == 1);
  CHECK(moved[0].expires == now + 60s);
  CHECK(moved[0].dead_letter.value().reason == "max_claims");
}

TEST_CASE_FIXTURE(existence_fixture, "a refused dead letter is offered once more when it expires") {
  set_retention(ref, 60s);
  set_policy(test::far);
  send();
  fail_one();
  claim(1, 1s);
  refuse_all();
  pass(65s);
  tick();
  REQUIRE(leaving().items.size() == 1);
  refuse_all();
  pass(1s);
  tick();
  CHECK(leaving().items.empty());
  CHECK(places().empty());
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(existence_fixture, "a refused dead letter does not return to a queue that was purged or deleted") {
  for (const bool deletes : {false, true}) {
    set_policy(test::far);
    send();
    fail_one();
    claim(1, 1s);
    if (deletes) delete_queue(ref);
    CHECK_FALSE(fruitless({shard, {index + 1}, now}, {ref, {}, purge{}}, state));
    if (!deletes) run_one<purge_reply>(purge{});
    create(ref);
    refuse_all();
    CHECK(places().empty());
    CHECK(check() == "");
  }
}

TEST_CASE_FIXTURE(existence_fixture, "spent messages wait hidden while there is no room to move") {
  set_policy(test::far);
  const std::size_t count = limits::moves_open_max + 4;
  put_many(count);
  for (std::size_t n = 0; n < count; n += 500) claim(500, 1s);
  pass(2s);
  for (int n = 0; n < 20 && record().visible + record().claimed > record().moves.lined; ++n)
    CHECK(claim(1, 1s).count == 0);
  CHECK(record().moves.lined == 4);
  CHECK(places().empty());
  have_left(4);
  CHECK(record().messages() == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(existence_fixture, "a refused arrival stays refused after its queue is created") {
  arrive what{test::far, {1, 1}, {}};
  auto& item = what.items.emplace_back();
  item.number = {1, 1};
  item.to = dead;
  item.needs_queue = true;
  const auto result = [&] { return std::get<arrive_reply>(run({{{}, {}, what}}).replies[0]).items.at(0); };
  CHECK(result() == errc::queue_not_found);
  create(dead);
  CHECK(result() == errc::queue_not_found);
  CHECK(list_of("dead").empty());
  item.number = what.done_below = {1, 2};
  CHECK(result() == errc::ok);
  CHECK(list_of("dead").size() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(existence_fixture, "a redrive to a deleted queue fails and leaves the messages") {
  send(3, "g");
  const auto before = places();
  const auto near = redrive_into_nothing(test::here);
  CHECK((near.state == task_state::failed && near.moved == 0));
  CHECK(places() == before);
  const auto id = redrive_into_nothing(test::far).id;
  CHECK(places().empty());
  refuse_all();
  const auto task = ask<task_answer>(get_task{id}).item.value();
  CHECK((task.state == task_state::failed && task.moved == 0 && task.failed == 3));
  CHECK(places() == before);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(existence_fixture, "a new queue inherits nothing from a deleted one, and survives its last purge") {
  take poll;
  poll.hide = 1s;
  poll.request_hash = incarnation_guard(record().settings_revision);
  set_retention(ref, day);
  CHECK(run_one<take_reply>(poll).problem == errc::ok);
  send(2);
  redrive_to("elsewhere", test::here);
  delete_queue(ref);
  create(ref);
  CHECK(places().empty());
  CHECK(ask<tasks_answer>(list_tasks{}).items.empty());
  send();
  CHECK(run_one<purge_reply>(purge{.unless_configured = true}).count == 0);
  CHECK(run_one<take_reply>(poll).problem == errc::queue_not_found);
  CHECK(places().size() == 1);
  CHECK(check() == "");
}

} // namespace
} // namespace burrow::queue
