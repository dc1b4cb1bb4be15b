// release_holds_group and group_rate. model_test.cpp mixes them with all other commands.
#include "test/cluster/queue/machine_fixture.hpp"

namespace burrow::test {
namespace {

struct group_limits_fixture : machine_fixture {
  queue::queue_rules rules;

  group_limits_fixture() {
    run({{{}, {}, queue::set_version{queue::version_supported}}});
    rules.release_holds_group = true;
  }

  void store_rules() {
    queue::configure command;
    command.to.named = ~std::uint32_t{0} | bit_of(queue::setting::group_rate_burst);
    command.to.values.rules = rules;
    REQUIRE(run_one<queue::settings_reply>(command).problem == errc::ok);
  }
  /// Runs the case once in each mode.
  void start(std::uint32_t rate, std::uint32_t period_s = 1) {
    SUBCASE("fair") { rules.groups = queue::group_mode::fair; }
    SUBCASE("fifo") { rules.groups = queue::group_mode::fifo; }
    rules.group_rate = rate;
    rules.group_rate_period_s = period_s;
    store_rules();
  }
  void send(const std::string& group, std::size_t count = 1) {
    auto batch = items(count);
    for (auto& item : batch.items) item.attributes.group = group;
    put(batch);
  }
  void report(const queue::message& job, queue::job_outcome outcome, duration delay) {
    queue::settle_target one{job.shown_id(), {}, outcome, delay};
    one.guard.receipt = job.claim;
    REQUIRE(run_one<queue::targets_reply>(queue::settle{{one}}).items.at(0).problem == errc::ok);
  }
  /// Leaves a hold, but no message of the group.
  void hold(const std::string& group, duration delay) {
    send(group);
    const auto job = claim(1, 30s).items.at(0);
    report(job, queue::job_outcome::release, delay);
    run_one<queue::targets_reply>(queue::remove{{{job.shown_id(), {}}}});
  }
  void postpone(const std::string& group, queue::job_outcome outcome) {
    send(group);
    report(claim(1, 30s).items.at(0), outcome, 600s);
  }
  /// Each of them has a second message.
  void limit_groups(std::size_t count) {
    for (std::size_t first = 0; first < count; first += 100) {
      auto batch = items(200);
      for (std::size_t n = 0; n < 200; ++n) batch.items[n].attributes.group = std::to_string(first + n / 2);
      put(batch);
      REQUIRE(take_away(200).count == 100);
    }
  }
  /// Applies the clock entries that the leader would propose.
  void catch_up() {
    for (int entries = 0; entries < 20; ++entries) {
      const auto waiting = queue::pending(state);
      if (!waiting.sweeping && (waiting.earliest == no_instant || waiting.earliest > now)) return;
      tick();
    }
    FAIL("the shard stays due");
  }
  queue::group_waits waits() { return ask<queue::stats_answer>(queue::queue_stats{}).groups; }
  [[nodiscard]] bool has_keys_of_groups() const {
    const std::string first = queue::key::everything({});
    const auto found = state.pairs.lower_bound(first);
    return found != state.pairs.end() && found->first.front() == first.front();
  }
};

} // namespace

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: the longest release holds the group") {
  start(0);
  send("a", 4);
  const auto jobs = claim(3, 30s).items;
  report(jobs.at(2), queue::job_outcome::retry, 2s);
  CHECK_FALSE(waits().any());
  report(jobs.at(1), queue::job_outcome::release, 60s);
  report(jobs.at(0), queue::job_outcome::release, 5s);
  CHECK(waits().held == queue::waiting_groups{1, now + 60s});
  CHECK(ask<queue::message_answer>(queue::get_message{jobs.at(0).shown_id()}).group == queue::group_wait{now + 60s});
  send("b");
  pass(60s - 1ms);
  CHECK(take_away(10).count == 1);
  CHECK(stats().blocked == 3);
  pass(1ms);
  const auto again = claim(10, 30s).items;
  REQUIRE(again.size() == 4);
  CHECK(again.front().place == jobs.front().place);
  CHECK(again.front().claims == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: the rate holds while the queue is empty between jobs") {
  start(10);
  for (int round = 0; round < 5; ++round) {
    send("a");
    if (round > 0) {
      CHECK(take_away(1).rate_wait == 60ms);
      CHECK(ask<queue::look_answer>(queue::look{}).rate_wait == 60ms);
      pass(60ms);
      CHECK(ask<queue::look_answer>(queue::look{}).maybe);
    }
    CHECK(take_away(1).count == 1);
    CHECK(check() == "");
    pass(40ms);
  }
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: a claim gets one burst, and all messages without a group") {
  start(30);
  send("a", 10);
  send("", 10);
  CHECK(claim(100, 30s).count == 13);
  CHECK(waits().limited == queue::waiting_groups{1, now + 34ms});
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: idle groups leave no record") {
  start(30);
  hold("a", 60s);
  CHECK(ask<queue::tenants_answer>(queue::tenant_total{ref.tenant}).items.at(0).bytes == 512);
  pass(60s);
  catch_up();
  CHECK_FALSE(has_keys_of_groups());
  queue::configure forget;
  forget.action = queue::configure_action::forget;
  for (const auto& ending : std::vector<queue::action>{queue::purge{}, forget}) {
    hold("a", 60s);
    CHECK_FALSE(queue::fruitless({shard, {index + 1}, now}, {ref, {}, ending}, state));
    run({{ref, {}, ending}});
    catch_up();
    CHECK_FALSE(has_keys_of_groups());
    CHECK(check() == "");
  }
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: retry_jobs ends holds, but not the rate") {
  start(1, 10);
  hold("a", 60s);
  CHECK_FALSE(queue::fruitless({shard, {index + 1}, now}, {ref, {}, queue::retry_jobs{}}, state));
  run_one<queue::done_reply>(queue::retry_jobs{});
  send("a");
  CHECK(take_away(1).count == 0);
  pass(10s);
  CHECK(take_away(1).count == 1);
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: the retry of a group spares other groups and sent delays") {
  start(0);
  postpone("a", queue::job_outcome::release);
  postpone("b", queue::job_outcome::release);
  postpone("c", queue::job_outcome::retry);
  auto later = items(1);
  later.items[0].attributes.group = "a";
  later.items[0].hide = 600s;
  put(later);
  CHECK(run_one<queue::done_reply>(queue::retry_jobs{"a"}).changed);
  catch_up();
  CHECK(waits().first_holds == std::vector<queue::group_hold>{{now + 600s, "b"}});
  CHECK(stats().delayed == 3);
  CHECK(take_away(10).items.at(0).attributes.group == "a");
  CHECK_FALSE(run_one<queue::done_reply>(queue::retry_jobs{"c"}).changed);
  catch_up();
  CHECK(take_away(10).items.at(0).attributes.group == "c");
  CHECK(stats().delayed == 2);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: overlapping retries of a deep queue all finish") {
  start(0);
  hold("deep", 600s);
  for (int batch = 0; batch < 10; ++batch) send("deep", 100);
  for (const auto* const group : {"a", "b", "spared"}) postpone(group, queue::job_outcome::release);
  postpone("failed", queue::job_outcome::retry);
  for (const auto* const group : {"a", "", "b"}) run_one<queue::done_reply>(queue::retry_jobs{group});
  CHECK(stats().delayed == 4);
  CHECK(check() == "");
  catch_up();
  CHECK(stats().delayed == 1);
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: a later retry keeps the new back-off of a freed job") {
  start(0);
  for (const auto* const group : {"a", "b"}) postpone(group, queue::job_outcome::release);
  hold("deep", 600s);
  for (int batch = 0; batch < 30; ++batch) send("deep", 100);
  run_one<queue::done_reply>(queue::retry_jobs{"a"});
  const auto freed = claim(1, 30s).items.at(0);
  REQUIRE(freed.attributes.group == "a");
  report(freed, queue::job_outcome::retry, 600s);
  CHECK(run_one<queue::done_reply>(queue::retry_jobs{"b"}).changed);
  CHECK(stats().delayed == 2); // the first pass has not finished
  CHECK(check() == "");
  catch_up();
  const auto taken = take_away(10);
  REQUIRE(taken.count == 1);
  CHECK(taken.items.at(0).attributes.group == "b");
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: the statistics name the hold that ends last") {
  start(0);
  CHECK_FALSE(waits().last_hold);
  hold("mistake", 86400s);
  for (std::size_t n = 0; n <= queue::named_holds_max; ++n) hold(std::to_string(n), 900s);
  CHECK(waits().first_holds.size() == queue::named_holds_max);
  CHECK(waits().last_hold == queue::group_hold{now + 86400s, "mistake"});
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: one retry too many is refused, and changes nothing") {
  start(0);
  postpone("last", queue::job_outcome::release);
  std::vector<queue::command> retries(queue::retry_scope::groups_max + 2, {ref, {}, queue::retry_jobs{"last"}});
  for (std::size_t n = 0; n + 1 < retries.size(); ++n) retries[n].what = queue::retry_jobs{std::to_string(n)};
  run(retries);
  CHECK(std::get<queue::done_reply>(last.replies.back()).problem == errc::busy);
  catch_up();
  CHECK(run_one<queue::done_reply>(queue::retry_jobs{"last"}).changed);
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: an idle group gets its burst at once") {
  rules.group_rate_burst = 3;
  start(100, 3600);
  send("a", 10);
  CHECK(take_away(10).count == 3);
  pass(36s);
  CHECK(take_away(10).count == 1);
  pass(3600s);
  CHECK(take_away(10).count == 3);
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: a new rate frees more groups than one entry can") {
  start(1, 3600);
  limit_groups(1500);
  store_rules();
  CHECK(stats().blocked == 1500);
  rules.group_rate = 2;
  store_rules();
  CHECK(take_away(10).count == 10);
  CHECK(check() == "");
  catch_up();
  CHECK(stats().blocked == 0);
  CHECK(waits().limited == queue::waiting_groups{10, now + 1800s});
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: the record of a queue without settings ends with its timers") {
  start(1, 3600);
  limit_groups(300);
  pass(3600s);
  CHECK(take_away(300).count == 300);
  queue::configure forget;
  forget.action = queue::configure_action::forget;
  run({{ref, {}, forget}});
  CHECK(has_keys_of_groups());
  CHECK(check() == "");
  catch_up();
  CHECK_FALSE(state.pairs.contains(queue::key::queue(ref)));
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(group_limits_fixture, "group limits: only a wait for workers counts as a backlog") {
  start(1, 600);
  send("a", 3);
  CHECK(take_away(3).count == 1);
  pass(599s);
  CHECK(waits().backlog_since == no_instant);
  pass(1s);
  const instant returned = now;
  CHECK(waits().backlog_since == returned);
  catch_up();
  pass(900s);
  send("b");
  CHECK(waits().backlog_since == returned);
}

} // namespace burrow::test
