// Workers' names, running times, republished jobs and run_now (version_0_9).
#include "cluster/base/random.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/cluster/queue/endings_fixture.hpp"

namespace burrow::test {
namespace {

struct workers_fixture : endings_fixture {
  std::vector<queue::message> claim_as(const std::string& worker, duration hide = 30s) {
    queue::take command;
    command.limit = 1;
    command.hide = hide;
    command.worker = worker;
    return run_one<queue::take_reply>(command).items;
  }
  static queue::condition receipt_of(const queue::message& job) {
    queue::condition guard;
    guard.receipt = job.claim;
    return guard;
  }
  errc change(const queue::change& command) { return run_one<queue::targets_reply>(command).items.at(0).problem; }
  errc extend(const queue::message& job, std::optional<duration> running = {}) {
    return change({{{job.name, receipt_of(job), {}, running}}, {}, 30s});
  }
  errc hide(const std::string& id, duration length) { return change({{{id, {}}}, {}, length}); }
  errc run_now(const std::string& id) { return change({{{id, {}}}, {}, 0s, {}, true}); }
  void republish(const std::string& id, duration delay = 1h, bool waits_for_claim = false) {
    auto retry = named({id});
    retry.waits_for_claim = waits_for_claim;
    retry.items[0].hide = delay;
    retry.items[0].attributes.meta.emplace(queue::retry_error_meta, "declined");
    put(retry);
  }
  std::uint64_t republished() { return ask<queue::stats_answer>(queue::queue_stats{}).republished; }
};

TEST_CASE_FIXTURE(workers_fixture, "workers: a claim has its worker, and an extension says that the job runs") {
  put(named({"a"}));
  const instant claimed = now;
  const auto job = claim_as("web1").at(0);
  CHECK(read("a").notes.holder == queue::claim_holder{"web1", claimed, claimed, no_instant});
  pass(10s);
  REQUIRE(extend(job) == errc::ok);
  CHECK(read("a").notes.holder == queue::claim_holder{"web1", claimed, now, no_instant});
  REQUIRE(extend(job, 4s) == errc::ok);
  CHECK(read("a").notes.holder.value().started == now - duration{4s});
  REQUIRE(extend(job, 1h) == errc::ok);
  CHECK(read("a").notes.holder.value().started == claimed);
  pass(5s);
  REQUIRE(hide("a", 60s) == errc::ok);
  CHECK(read("a").notes.holder.value().heard == now - duration{5s});
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(workers_fixture, "workers: the name lasts as long as the receipt") {
  put(named({"a"}));
  const auto job = claim_as("web1").at(0);
  pass(31s);
  tick();
  REQUIRE(extend(job, 31s) == errc::ok);
  CHECK(read("a").notes.holder.value().worker == "web1");
  pass(31s);
  SUBCASE("another worker") {
    CHECK(claim_as("web2").at(0).notes.holder == queue::claim_holder{"web2", now, now, no_instant});
  }
  SUBCASE("a worker without a name") { CHECK_FALSE(claim_as("").at(0).notes.holder); }
  SUBCASE("a release") {
    REQUIRE(hide("a", 0s) == errc::ok);
    CHECK_FALSE(read("a").notes.holder);
  }
  SUBCASE("a replacement") {
    put(named({"a"}));
    CHECK_FALSE(read("a").notes.holder);
  }
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(workers_fixture, "workers: an ending has the kind, the task's id and the reported time") {
  auto task = named({"a"});
  task.items[0].attributes.meta = {{"type", "second"}, {"task", std::string(127, 'k') + "é"}, {"task-id", "t-1"}};
  put(task);
  queue::settle_target report{.id = "a", .guard = receipt_of(claim_as("web1").at(0))};
  report.running = 1500ms;
  settle({{report}});
  const auto ending = job("a").value();
  CHECK(ending.kind == std::string(127, 'k'));
  CHECK(ending.task_id == "t-1");
  CHECK(ending.running == 1500ms);
  CHECK(check() == "");
  pass(5min);
  work_off();
  CHECK(state_of("a") == "unknown");
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(workers_fixture, "workers: without a final time, an ending counts from the reported start") {
  put(named({"started", "unreported"}));
  const auto started = claim_as("web1").at(0), unreported = claim_as("web1").at(0);
  pass(10s);
  REQUIRE(extend(started, 4s) == errc::ok);
  pass(3s);
  settle({{{.id = "started", .guard = receipt_of(started)}, {.id = "unreported", .guard = receipt_of(unreported)}}});
  CHECK(job("started").value().running == 7s);
  CHECK_FALSE(job("unreported").value().running);
}

TEST_CASE_FIXTURE(workers_fixture, "workers: a republished job is counted while it is delayed") {
  republish("a");
  CHECK(republished() == 1);
  CHECK(ask<queue::stats_answer>(queue::queue_stats{}).retrying == 0);
  put(named({"a"}));
  CHECK_FALSE(read("a").notes.republished);
  CHECK(republished() == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(workers_fixture, "workers: only run_now marks a job, and a new delay ends the mark") {
  republish("a");
  REQUIRE(hide("a", 0s) == errc::ok);
  CHECK_FALSE(read("a").notes.runs_now);
  REQUIRE(hide("a", 1h) == errc::ok);
  REQUIRE(run_now("a") == errc::ok);
  CHECK(republished() == 0);
  CHECK(claim_as("web1").at(0).notes.runs_now);
  CHECK(run_now("a") == errc::message_claimed);
  REQUIRE(hide("a", 0s) == errc::ok);
  CHECK(read("a").notes.runs_now);
  REQUIRE(hide("a", 1h) == errc::ok);
  CHECK_FALSE(read("a").notes.runs_now);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(sqs_fixture, "workers: version 11 stores nothing new for a task's metadata") {
  upgrade(queue::version_0_8);
  configure(ref, endings_fixture::keeping(60));
  auto task = named({"a"});
  task.items[0].attributes.meta = {{"task", "bill"}, {std::string(queue::retry_error_meta), "declined"}};
  put(task);
  CHECK_FALSE(read("a").notes.republished);
  take_away(1);
  CHECK(ask<queue::jobs_answer>(queue::get_jobs{{"a"}, true}).items.at(0).value().kind.empty());
}

TEST_CASE("workers: random commands keep the counters and the holders right") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    random chance(seed);
    workers_fixture shard;
    if (seed % 2 == 0) {
      shard.rule(3, shard.shard, true);
      shard.keep(60);
    }
    std::vector<queue::message> received;
    for (int step = 0; step < 150; ++step) {
      const std::string id(1, static_cast<char>('a' + chance.below(4)));
      const duration length = std::chrono::seconds(10 * chance.below(4));
      queue::message job;
      job.name = id;
      if (!received.empty()) job = received[chance.below(received.size())];
      queue::settle_target report{job.name, workers_fixture::receipt_of(job),
                                  static_cast<queue::job_outcome>(chance.below(4))};
      if (report.outcome == queue::job_outcome::retry) report.error = "failed";
      report.running = length;
      switch (chance.below(9)) {
      case 0: shard.republish(id, length, chance.chance(500)); break;
      case 1: shard.put(workers_fixture::named({id})); break;
      case 2: shard.hide(id, length); break;
      case 3: shard.run_now(id); break;
      case 4: shard.extend(job, length); break;
      case 5: shard.settle({{report}}); break;
      case 6:
        shard.pass(length);
        shard.tick();
        break;
      default:
        const std::string worker = chance.chance(300) ? "" : "web" + std::to_string(step);
        for (auto& one : shard.claim_as(worker)) {
          REQUIRE(one.notes.holder.value_or(queue::claim_holder{}).worker == worker);
          received.push_back(std::move(one));
        }
        if (received.size() > 3) received.erase(received.begin());
      }
      REQUIRE(shard.check() == "");
    }
  }
}

} // namespace
} // namespace burrow::test
