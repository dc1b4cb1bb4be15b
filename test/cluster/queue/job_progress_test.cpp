// The rules of version_job_progress (cluster/queue/commands/takes/README.md).
#include "cluster/base/random.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

#include <map>

namespace burrow::test {
namespace {

using queue::group_batching;
using queue::job_outcome;
using queue::settled_state;

struct progress_fixture : machine_fixture {
  queue::queue_rules rules;

  progress_fixture() { run({{{}, {}, queue::set_version{queue::version_job_progress}}}); }

  queue::settings_reply store_rules() {
    queue::configure command;
    command.to.named = ~std::uint32_t{0};
    command.to.values.rules = rules;
    command.fallback.ttl = 96h;
    return run_one<queue::settings_reply>(command);
  }
  void add_rule() {
    rules.dead_letter = {.queue = "dead", .shard = shard, .max_claims = 100};
    REQUIRE(store_rules().problem == errc::ok);
  }
  /// The first letter of a name is its group.
  void send(const std::vector<std::string>& names, queue::ttl_choice ttl = {}) {
    auto batch = named(names);
    batch.fallback.ttl = 96h;
    for (auto& item : batch.items) {
      item.attributes.group = item.name.substr(0, 1);
      item.ttl = ttl;
    }
    put(batch);
  }
  std::vector<queue::message> receive(std::uint32_t limit, duration hide, group_batching batching,
                                      bool outlives = false) {
    queue::take command;
    command.limit = limit;
    command.hide = hide;
    command.batching = batching;
    command.outlives_ttl = outlives;
    return run_one<queue::take_reply>(command).items;
  }
  std::string received_names(std::uint32_t limit, duration hide, group_batching batching) {
    std::string names;
    for (const auto& item : receive(limit, hide, batching)) names += item.name;
    return names;
  }
  queue::message start_job(duration hide = 30s) { return receive(1, hide, group_batching::one_per_group, true).at(0); }
  static queue::condition receipt_for(const queue::message& job) {
    queue::condition guard;
    guard.receipt = job.claim;
    guard.receipt_place = job.place;
    return guard;
  }
  queue::target_result report(const queue::message& job, job_outcome outcome, std::optional<duration> after = {}) {
    queue::settle command;
    command.targets.push_back({job.name, receipt_for(job), outcome, after});
    return run_one<queue::targets_reply>(command).items.at(0);
  }
  errc extend(const queue::message& job, duration hide) {
    queue::change command;
    command.targets.push_back({job.name, receipt_for(job)});
    command.hide = hide;
    return run_one<queue::targets_reply>(command).items.at(0).problem;
  }
  errc delete_by_handle(const queue::message& job) {
    queue::remove command;
    command.targets.push_back({"", receipt_for(job)});
    command.targets.front().guard.accepts_earlier_claim = true;
    return run_one<queue::targets_reply>(command).items.at(0).problem;
  }
  std::vector<queue::message> dead_letters() {
    const auto found = queue::ask(shard, now, {{ref.tenant, "dead"}, queue::list_messages{}}, state).result;
    return std::get<queue::messages_answer>(found).items;
  }
  std::uint64_t expired_count() {
    tick();
    return stats().discards.of(queue::discard_reason::expired).count;
  }
};

/// Random commands, after which a worker must be able to empty the queue.
struct random_workers : progress_fixture {
  random chance;
  std::vector<queue::message> claimed;
  std::map<std::string, instant> deadlines; ///< of the messages with a ttl of their own

  explicit random_workers(std::uint64_t seed)
      : chance(seed) {}

  duration some_time() { return duration{static_cast<std::int64_t>(chance.below(9) * 500)}; }
  void send_one() {
    const std::string name = std::to_string(chance.between(10, 49));
    const auto ttl = chance.chance(500) ? queue::ttl_choice{some_time() + 1s} : std::nullopt;
    send({name}, ttl);
    deadlines.erase(name);
    if (ttl) deadlines[name] = now + *ttl;
  }
  void claim_some() {
    const duration hide = some_time() + 1ms;
    const auto batching = static_cast<group_batching>(chance.below(3));
    for (const auto& job : receive(3, hide, batching, chance.chance(600))) {
      if (deadlines.contains(job.name)) REQUIRE(now < deadlines[job.name]);
      claimed.push_back(job);
    }
    if (claimed.size() > 6) claimed.erase(claimed.begin(), claimed.end() - 6);
  }
  void change_rules() {
    rules.groups = chance.chance(700) ? queue::group_mode::fifo : static_cast<queue::group_mode>(chance.below(2));
    rules.default_ttl_s = static_cast<std::uint32_t>(chance.below(30));
    rules.retry_delay_s = static_cast<std::uint32_t>(chance.below(3));
    rules.dead_letter = {.queue = "dead",
                         .shard = chance.chance(500) ? shard : shard_id{9},
                         .max_claims = 3,
                         .expired = chance.chance(500)};
    if (chance.chance(400)) rules.dead_letter.reset();
    store_rules();
  }
  void step() {
    pass(some_time() / 5);
    const auto choice = chance.below(claimed.empty() ? 13 : 20);
    if (choice < 6) return send_one();
    if (choice < 10) return claim_some();
    if (choice == 10) return change_rules();
    if (choice == 11) return static_cast<void>(run_one<queue::done_reply>(queue::retry_jobs{}));
    if (choice == 12) return static_cast<void>(take_away(2));
    const auto job = claimed[chance.below(claimed.size())];
    const duration time = some_time();
    if (choice == 13)
      delete_by_handle(job);
    else if (choice < 17)
      extend(job, time);
    else
      report(job, static_cast<job_outcome>(chance.below(4)), time);
  }
};

} // namespace

TEST_CASE_FIXTURE(progress_fixture, "job progress: a batch is filled from one group, which then waits for the others") {
  rules.groups = queue::group_mode::fifo;
  store_rules();
  send({"a1", "b1", "c1", "a2", "b2", "c2"});
  for (const char* expected : {"a1a2", "b1b2", "c1c2", "a1a2"}) {
    CHECK(received_names(2, 1ms, group_batching::by_group) == expected);
    pass(1ms);
  }
  tick();
  queue::list_messages heads;
  heads.taking = queue::take_action::claim;
  CHECK(ask<queue::messages_answer>(heads).items.size() == 3);
  CHECK(received_names(6, 1s, group_batching::one_per_group) == "b1c1a1");
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(progress_fixture, "job progress: an older handle deletes its message, but no replacement") {
  queue::take one;
  one.hide = 1s;
  auto replacement = named({"a"});
  replacement.items.front().body = 1;
  run({{ref, {}, named({"a"})}, {ref, {}, one}, {ref, {}, replacement}, {ref, {}, one}});
  const auto replaced = std::get<queue::take_reply>(last.replies.at(1)).items.at(0);
  const auto older = std::get<queue::take_reply>(last.replies.at(3)).items.at(0);
  pass(2s);
  CHECK(start_job().notes.expired_claims == 1);
  CHECK(delete_by_handle(replaced) == errc::receipt_stale);
  CHECK(report(older, job_outcome::done).problem == errc::receipt_stale);
  CHECK(delete_by_handle(older) == errc::ok);
}

TEST_CASE_FIXTURE(progress_fixture, "job progress: a retry that does not fit into the ttl") {
  send({"a"}, 12s);
  CHECK(report(start_job(), job_outcome::retry, 10s).delay == 10s);
  pass(10s);
  SUBCASE("becomes a dead letter with a new ttl") {
    add_rule();
    CHECK(report(start_job(), job_outcome::retry, 10s).state == settled_state::dead);
    pass(1min);
    CHECK(dead_letters().at(0).dead_letter.value().reason == "expired");
  }
  SUBCASE("does so after an expired claim, however late the sweep comes") {
    rules.retry_delay_s = 10;
    add_rule();
    start_job(1s);
    pass(1min);
    tick();
    CHECK(dead_letters().size() == 1);
  }
  SUBCASE("runs early once without a rule") {
    CHECK(report(start_job(), job_outcome::retry, 10s).delay == 1s);
    pass(1s);
    CHECK(report(start_job(), job_outcome::retry, 10s).delay == 10s);
    pass(1s);
    CHECK(expired_count() == 1);
  }
}

TEST_CASE_FIXTURE(progress_fixture, "job progress: only a long delay restarts a default ttl, within max_ttl") {
  rules.max_ttl_s = 300 * 3600;
  store_rules();
  send({"a", "b", "c"});
  send({"d"}, 96h);
  CHECK(report(start_job(), job_outcome::release, 168h).delay == 168h);
  CHECK(report(start_job(), job_outcome::release, 48h).delay == 48h);
  CHECK(report(start_job(), job_outcome::release, 250h).delay == 250h);
  CHECK(report(start_job(), job_outcome::release, 168h).delay == 48h);
  CHECK(read("a").expires == now + 264h);
  CHECK(read("b").expires == now + 96h);
  CHECK(read("c").expires == now + 300h);
  CHECK(read("d").expires == now + 96h);
}

TEST_CASE_FIXTURE(progress_fixture, "job progress: a running job outlives its ttl") {
  send({"a"}, 10s);
  const auto job = start_job();
  CHECK(job.expires == now + 10s);
  pass(20s);
  REQUIRE(extend(job, 24h) == errc::ok);
  pass(12h - 11s);
  std::uint64_t expired = 1;
  SUBCASE("until it is done") {
    CHECK(report(job, job_outcome::done).problem == errc::ok);
    expired = 0;
  }
  SUBCASE("for at most 12 hours") { pass(1s); }
  SUBCASE("unless it is released") { CHECK(report(job, job_outcome::release).state == settled_state::deleted); }
  SUBCASE("unless its claim runs out") {
    extend(job, 1ms);
    pass(1ms);
  }
  queue::take any;
  any.hide = 1s;
  SUBCASE("and no other claim gets it") { any.match_hidden = true; }
  CHECK(run_one<queue::take_reply>(any).count == 0);
  CHECK(expired_count() == expired);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(progress_fixture, "job progress: a raised default_ttl saves only what has not expired") {
  rules.default_ttl_s = 100;
  store_rules();
  put_many(3000);
  pass(50s);
  put_many(3000);
  send({"a"});
  send({"own"}, 100s);
  pass(60s);
  rules.default_ttl_s = 1000;
  CHECK(store_rules().extends_ttls);
  for (const auto& other : {std::optional<std::uint32_t>{10}, std::optional<std::uint32_t>{}}) {
    rules.default_ttl_s = other;
    CHECK_FALSE(store_rules().extends_ttls);
  }
  for (int n = 0; n < 40; ++n) tick();
  CHECK(stats().visible == 3002);
  CHECK(read("a").expires == now + 940s);
  CHECK(read("own").expires == now + 40s);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(progress_fixture, "job progress: a retry of the queue ends only back-offs") {
  rules.retry_delay_s = 600;
  store_rules();
  put_many(3000, {}, 1h);
  send({"postponed", "running", "failed", "timed-out"});
  report(start_job(), job_outcome::retry, 0s);
  report(start_job(), job_outcome::release, 10min);
  extend(start_job(), 1h);
  report(start_job(), job_outcome::retry);
  start_job(1s);
  pass(2s);
  run_one<queue::done_reply>(queue::retry_jobs{});
  for (int n = 0; n < 40; ++n) tick();
  CHECK(received_names(10, 1s, group_batching::by_place) == "failedtimed-out");
  CHECK(check() == "");
}

TEST_CASE("job progress: no history delivers an expired job, or blocks one") {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    random_workers history(seed);
    history.change_rules();
    for (int n = 0; n < 300; ++n) {
      history.step();
      REQUIRE(history.check() == "");
    }
    history.pass(2h);
    for (int n = 0; n < 40; ++n)
      for (const auto& job : history.receive(4, 1s, group_batching::one_per_group))
        history.report(job, job_outcome::done);
    CHECK(history.list(true).items.empty());
  }
}

} // namespace burrow::test
