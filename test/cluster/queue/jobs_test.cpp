// Outcomes, back-off, rates and replacements that wait. model_test.cpp mixes them with all other commands.
#include "cluster/queue/types/back_off.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

namespace burrow::test {
namespace {

using queue::job_outcome;
using queue::settled_state;

struct jobs_fixture : machine_fixture {
  queue::queue_rules rules;

  jobs_fixture() { run({{{}, {}, queue::set_version{queue::version_jobs}}}); }

  void store_rules() {
    queue::configure command;
    command.to.named = ~std::uint32_t{0};
    command.to.values.rules = rules;
    REQUIRE(run_one<queue::settings_reply>(command).problem == errc::ok);
  }
  queue::message claim_one(duration hide = 30s) { return claim(1, hide).items.at(0); }
  static queue::settle report_of(const queue::message& claimed, job_outcome outcome, std::string error = {}) {
    queue::settle_target one{claimed.shown_id(), {}, outcome, std::nullopt, std::move(error)};
    one.guard.receipt = claimed.claim;
    return {{std::move(one)}};
  }
  queue::target_result report(const queue::message& claimed, job_outcome outcome, std::string error = {}) {
    return run_one<queue::targets_reply>(report_of(claimed, outcome, std::move(error))).items.at(0);
  }
  queue::message first_in(const std::string& name) {
    const auto found = queue::ask(shard, now, {{ref.tenant, name}, queue::list_messages{}}, state).result;
    return std::get<queue::messages_answer>(found).items.at(0);
  }
  std::uint64_t stored_bytes() { return ask<queue::tenants_answer>(queue::tenant_total{ref.tenant}).items.at(0).bytes; }
  std::vector<queue::moved_message> leaving(shard_id to) {
    return ask<queue::leaving_answer>(queue::list_leaving{to, {}}).items;
  }
  bool is_fruitless(queue::action command) {
    return queue::fruitless({shard, {index + 1}, now}, {ref, {}, std::move(command)}, state).has_value();
  }
};

} // namespace

TEST_CASE("jobs: the back-off doubles up to its limit, and adds up to a fifth") {
  queue::queue_rules rules;
  rules.retry_delay_s = 10;
  rules.retry_delay_max_s = 100;
  std::set<duration> different;
  for (const auto& [attempt, least] : {std::pair{1U, 10s}, {2U, 20s}, {4U, 80s}, {5U, 100s}, {~0U, 100s}}) {
    queue::message item;
    item.claims = attempt;
    for (item.place = {1}; item.place.value <= 50; ++item.place.value) {
      const duration delay = queue::back_off(rules, item);
      CHECK(delay >= least);
      CHECK(delay <= least + least / 5);
      different.insert(delay);
    }
  }
  CHECK(different.size() > 200);
  CHECK(queue::back_off({}, {}) >= 1s);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a retry frees its slot, and its receipt cannot shorten the delay") {
  rules.max_claimed = 1;
  store_rules();
  put(named({"a", "b"}));
  const auto failed = claim_one();
  const auto result = report(failed, job_outcome::retry);
  CHECK(result.state == settled_state::delayed);
  CHECK(result.delay >= 1s);
  CHECK(last.activity.at(0).did.retried == 1);
  CHECK(report(failed, job_outcome::release).problem == errc::receipt_stale);
  CHECK(is_fruitless(report_of(failed, job_outcome::done)));
  CHECK(claim_one().name == "b");
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: an attempt counts once, as finished or as failed") {
  const auto counted = [&](std::uint64_t finished, std::uint64_t failed) {
    const auto did = last.activity.empty() ? queue::activity{} : last.activity.at(0).did;
    return did.finished == finished && did.failed == failed;
  };
  put(named({"a"}));
  report(claim_one(), job_outcome::release);
  CHECK(counted(0, 0));
  report(claim_one(), job_outcome::retry, "refused");
  CHECK(counted(0, 1));
  CHECK(ask<queue::stats_answer>(queue::queue_stats{}).retrying == 1);
  pass(10s);
  claim_one();
  CHECK(counted(0, 0));
  pass(31s);
  claim_one();
  CHECK(counted(0, 1));
  pass(31s);
  tick();
  CHECK(counted(0, 1));
  claim_one();
  CHECK(counted(0, 0));
  run_one<queue::targets_reply>(queue::change{{{"a", {}}}, std::nullopt, duration{0}});
  CHECK(counted(0, 1));
  report(claim_one(), job_outcome::done);
  CHECK(counted(1, 0));
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a delay leaves half of the remaining ttl") {
  rules.retry_delay_s = 3600;
  store_rules();
  put(items(2, 100s));
  CHECK(report(claim_one(), job_outcome::retry).delay == 50s);
  const auto expires = claim_one(20s);
  pass(30s);
  CHECK(read(expires.shown_id()).hidden_until == now + 30s);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: an error counts as stored bytes until a replacement clears it") {
  put(named({"a"}));
  report(claim_one(), job_outcome::retry, std::string(1000, 'x'));
  CHECK(stored_bytes() == 1010);
  pass(2s);
  report(claim_one(), job_outcome::retry, "short");
  CHECK(stored_bytes() == 15);
  CHECK(read("a").last_error == queue::job_error{"short", now});
  put(named({"a"}));
  CHECK(stored_bytes() == 10);
  CHECK_FALSE(read("a").last_error);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: the retry of a settle command gets the first result") {
  put(named({"a"}));
  const queue::command command{ref, {7, 1, 0, false}, report_of(claim_one(), job_outcome::retry)};
  const auto first = std::get<queue::targets_reply>(run({command}).replies.at(0)).items.at(0);
  pass(5s);
  const auto again = std::get<queue::targets_reply>(run({command}).replies.at(0)).items.at(0);
  CHECK(again.problem == errc::ok);
  CHECK(again.state == settled_state::delayed);
  CHECK(again.delay == first.delay);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: an SQS rule moves a failed message at once, if its target exists") {
  rules.dead_letter = {.queue = "dead", .shard = shard, .max_claims = 1, .resets_claims = false, .resets_ttl = false};
  store_rules();
  put(named({"a", "b"}));
  const auto both = claim(2, 30s).items;
  CHECK(report(both.at(0), job_outcome::reject, "bad").problem == errc::no_dead_letter);
  CHECK(read("a") == both.at(0));
  run({{{ref.tenant, "dead"}, {}, queue::configure{}}});
  CHECK(report(both.at(0), job_outcome::reject, "bad").state == settled_state::dead);
  CHECK(report(both.at(1), job_outcome::retry).state == settled_state::dead);
  CHECK(first_in("dead").dead_letter.value().reason == "rejected");
  CHECK(first_in("dead").last_error.value().text == "bad");
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: the retry of a settle command does not call a job dead that can come back") {
  std::uint64_t number = 0;
  for (const bool is_sqs : {false, true}) {
    rules.dead_letter = {.queue = "dead", .shard = {9}, .max_claims = 1, .resets_ttl = !is_sqs};
    store_rules();
    put(named({"a"}));
    const queue::command command{ref, {7, ++number, 0, false}, report_of(claim_one(), job_outcome::retry)};
    const auto first = std::get<queue::targets_reply>(run({command}).replies.at(0));
    CHECK(first.moves.size() == 1);
    CHECK(first.items.at(0).move.has_value() == is_sqs);
    const auto again = std::get<queue::targets_reply>(run({command}).replies.at(0)).items.at(0);
    CHECK(again.problem == (is_sqs ? errc::unknown_outcome : errc::ok));
    CHECK(again.state == (is_sqs ? settled_state::none : settled_state::dead));
  }
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a rejected message that waits to move keeps its reason") {
  const shard_id far{9};
  rules.dead_letter = {.queue = "dead", .shard = far, .max_claims = 5, .expired = true};
  store_rules();
  put_many(limits::moves_open_max, 1s);
  put(named({"a"}));
  pass(2s);
  while (queue::pending(state).moving < limits::moves_open_max && index < 100) tick();
  const auto claimed = claim_one(1s);
  REQUIRE(run_one<queue::targets_reply>(report_of(claimed, job_outcome::reject, "bad")).moves.at(0).number.number == 0);
  CHECK(report(claimed, job_outcome::done).problem == errc::receipt_stale);
  pass(5s);
  CHECK(claim(1, 1s).count == 0);
  CHECK(check() == "");
  queue::moved_message moved;
  for (auto open = leaving(far); !open.empty(); open = leaving(far)) {
    queue::left done{far, {}};
    for (const auto& one : open) done.numbers.push_back(one.number);
    moved = open.back();
    run({{{}, {}, done}});
  }
  CHECK(moved.what.name == "a");
  CHECK(moved.what.dead_letter.value().reason == "rejected");
  CHECK(moved.what.last_error.value().text == "bad");
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: without a rule, a rejected message also waits for room to move") {
  const shard_id far{9};
  const auto reject = [&](const std::vector<queue::message>& claimed) {
    queue::settle command{{}, {}, far};
    for (const auto& one : claimed) command.targets.push_back(report_of(one, job_outcome::reject).targets.front());
    return run_one<queue::targets_reply>(command).items.at(0).problem;
  };
  put_many(limits::moves_open_max + 1);
  const auto first = claim_one();
  CHECK(reject({first}) == errc::no_dead_letter);
  run({{{}, {}, queue::set_version{queue::version_0_10}}});
  REQUIRE(reject({first}) == errc::ok);
  for (std::size_t left = limits::moves_open_max; left > 0; left -= 256)
    REQUIRE(reject(claim(256, 1s).items) == errc::ok);
  REQUIRE(ask<queue::stats_answer>(queue::queue_stats{}).summary.claimed > 0);
  pass(5s);
  CHECK(claim(1, 1s).count == 0);
  CHECK(check() == "");
  std::size_t moved = 0;
  for (int round = 0; round < 1000 && moved <= limits::moves_open_max; ++round) {
    queue::left done{far, {}};
    for (const auto& one : leaving(far)) {
      REQUIRE(one.to.queue == ref.queue + "-dead");
      done.numbers.push_back(one.number);
    }
    moved += done.numbers.size();
    run({{{}, {}, done}});
  }
  CHECK(moved == limits::moves_open_max + 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: expired claims back off before the sweep reaches them") {
  rules.retry_delay_s = 100;
  store_rules();
  put_many(3000);
  const instant claims_end = now + 10s;
  queue::message newest;
  for (int n = 0; n < 6; ++n) newest = claim(500, 10s).items.at(499);
  pass(50s);
  const auto seen = read(newest.shown_id());
  CHECK_FALSE(seen.claimed);
  CHECK(seen.hidden_until >= claims_end + 100s);
  CHECK(seen.hidden_until <= claims_end + 120s);
  queue::list_messages by_id;
  by_id.filter.ids = {newest.shown_id()};
  CHECK(ask<queue::messages_answer>(by_id).items.empty());
  queue::take exactly;
  exactly.hide = 10s;
  exactly.only = {newest.place};
  CHECK(run_one<queue::take_reply>(exactly).count == 0);
  for (int n = 0; n < 10; ++n) CHECK(claim(10, 10s).count == 0);
  CHECK(stats().delayed == 3000);
  CHECK(read(newest.shown_id()).hidden_until == seen.hidden_until);
  now = claims_end + 120s;
  CHECK(claim(10, 10s).count == 10);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: the retry of a receive attempt does not end a back-off") {
  rules.retry_delay_s = 100;
  store_rules();
  put(items(1));
  queue::take attempt;
  attempt.hide = 1s;
  attempt.attempt = true;
  attempt.idempotency_key = "attempt";
  attempt.bounds.window = 300s;
  CHECK(run_one<queue::take_reply>(attempt).count == 1);
  pass(2s);
  CHECK(run_one<queue::take_reply>(attempt).count == 0);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a rate is exact, also for a queue that keeps running empty") {
  rules.rate = 7;
  rules.rate_period_s = 3;
  rules.rate_burst = 2;
  store_rules();
  std::uint64_t taken = 0;
  for (int step = 0; step <= 600; ++step, pass(50ms)) {
    put(items(3));
    taken += take_away(3).count;
    run_one<queue::purge_reply>(queue::purge{});
  }
  CHECK(taken == 2 + 70);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a take at the rate needs no entry, and learns how long to wait") {
  rules.rate = 20;
  store_rules();
  put(items(10));
  const auto burst = claim(5, 30s);
  CHECK(burst.count == 2);
  CHECK_FALSE(burst.visible_left);
  CHECK(burst.rate_wait == 50ms);
  queue::take more;
  more.hide = 30s;
  CHECK(is_fruitless(more));
  const auto seen = ask<queue::look_answer>(queue::look{});
  CHECK_FALSE(seen.maybe);
  CHECK(seen.next_visible == now + 50ms);
  CHECK(stats().rate_due == now + 50ms);
  report(burst.items.at(0), job_outcome::release);
  CHECK(is_fruitless(more));
  pass(50ms);
  CHECK_FALSE(is_fruitless(more));
  CHECK(ask<queue::look_answer>(queue::look{}).allowed == 1);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a change of the rate neither refills the burst nor keeps an old wait") {
  rules.rate = 1;
  rules.rate_period_s = 86'400;
  rules.rate_burst = 5;
  store_rules();
  put(items(20));
  CHECK(claim(10, 30s).count == 5);
  rules.rate_period_s = 1;
  rules.rate_burst = 2;
  store_rules();
  CHECK(claim(10, 30s).count == 0);
  pass(1s);
  CHECK(claim(10, 30s).count == 1);
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: the rate of a delivery queue paces its copies to another queue") {
  const std::string id = message_id{1, 1}.text26();
  const queue::subscribe create{.id = id, .options = queue::subscription_options{.queue = "copies", .shard = shard}};
  REQUIRE(run_one<queue::subscription_reply>(create).problem == errc::ok);
  queue::configure limit;
  limit.action = queue::configure_action::merge;
  limit.to.named = queue::bit_of(queue::setting::rate);
  limit.to.values.rules.rate = 2;
  run({{{ref.tenant, queue::delivery_queue_name(ref.queue, id)}, {}, limit}});
  REQUIRE(std::get<queue::settings_reply>(last.replies.at(0)).problem == errc::ok);
  put(items(5));
  ref.queue = "copies";
  for (std::uint64_t copied = 1; copied <= 5; ++copied, pass(500ms)) {
    for (int n = 0; n < 3; ++n) tick();
    CHECK(stats().visible == copied);
    CHECK_FALSE(queue::pending(state).sweeping);
    CHECK(queue::pending(state).earliest <= now + (copied < 5 ? duration{500} : duration{100h}));
    CHECK(check() == "");
  }
}

TEST_CASE_FIXTURE(jobs_fixture, "jobs: a replacement that waits survives every end of the claim") {
  rules.dead_letter = {.queue = "dead", .shard = shard, .max_claims = 1};
  rules.retry_delay_s = 100;
  store_rules();
  put(named({"a"}));
  const auto running = claim_one();
  auto replacement = named({"a"});
  replacement.waits_for_claim = true;
  replacement.items.at(0).attributes.group = "other";
  CHECK(put(replacement).items.at(0).problem == errc::invalid_parameter);
  replacement.items.at(0).attributes.group.clear();
  replacement.items.at(0).body_size = 77;
  CHECK(put(replacement).items.at(0).status == queue::insert_status::replaced);
  CHECK(claim(1, 30s).count == 0);
  const auto by_receipt = report_of(running, job_outcome::done).targets.at(0);
  const std::vector<queue::target> targets{{by_receipt.id, by_receipt.guard}};
  SUBCASE("done") { CHECK(report(running, job_outcome::done).state == settled_state::visible); }
  SUBCASE("retry") { CHECK(report(running, job_outcome::retry, "old").state == settled_state::visible); }
  SUBCASE("reject") { CHECK(report(running, job_outcome::reject).state == settled_state::visible); }
  SUBCASE("acknowledgement") {
    CHECK(run_one<queue::targets_reply>(queue::remove{targets}).items.at(0).problem == errc::ok);
  }
  SUBCASE("hide=0") { run_one<queue::targets_reply>(queue::change{targets, {}, 0s}); }
  SUBCASE("undo") { run_one<queue::done_reply>(queue::unclaim{running.claim, {running.place}}); }
  SUBCASE("expiry") { pass(30s); }
  CHECK(read("a").claims == 0);
  const auto next = claim_one();
  CHECK(next.body.size == 77);
  CHECK(next.claims == 1);
  CHECK_FALSE(next.last_error);
  CHECK(report(next, job_outcome::done).state == settled_state::deleted);
  CHECK(check() == "");
}

} // namespace burrow::test
