// The verdict on a queue, its findings, and the shares of the limits on them.
#include "node/admin/health/health_findings.hpp"
#include "node/admin/survey/queue_selection.hpp"
#include "node/admin/health/queue_health.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr instant judged_at{1'900'000'000'000};

/// Its five messages have waited for two minutes.
surveyed_queue neglected_queue(const std::string& account = "shop", const std::string& name = "jobs") {
  surveyed_queue one;
  one.account = account;
  one.stats.summary.name = name;
  one.stats.summary.visible = 5;
  one.stats.summary.oldest_visible_since = judged_at - std::chrono::minutes(2);
  one.has_details = true;
  one.read_at = judged_at;
  return one;
}

survey judged_survey(queue_list queues) {
  mark_dead_letter_queues(queues);
  return {judged_at, true, false, std::make_shared<queue_list>(std::move(queues))};
}

std::string first_verdict(const survey& all) {
  return std::string(health_name(judge_queue(all, all.queues->front()).verdict()));
}

std::string verdict_on(const surveyed_queue& one) { return first_verdict(judged_survey({one})); }

} // namespace

TEST_CASE("health: the share of failed attempts decides") {
  const auto with_attempts = [](std::uint64_t finished, std::uint64_t failed, std::uint64_t retrying) {
    auto one = neglected_queue();
    one.stats.summary.claimed = 1;
    one.stats.last_minute = {.finished = finished, .failed = failed};
    one.stats.retrying = retrying; // without setbacks, as just after an upgrade
    return verdict_on(one);
  };
  CHECK(with_attempts(0, 1500, 0) == "failing");
  CHECK(with_attempts(2, 3, 0) == "failing");
  CHECK(with_attempts(0, 2, 0) == "retrying");
  CHECK(with_attempts(90, 10, 0) == "retrying");
  CHECK(with_attempts(91, 9, 50) == "working");
  CHECK(with_attempts(0, 0, 10) == "failing"); // during a long back-off
  CHECK(with_attempts(0, 0, 1) == "retrying");
}

TEST_CASE("health: the retries that Celery sends cause at most a warning") {
  const auto with_retries = [](std::uint64_t others_finished, std::uint64_t sent, std::uint64_t waiting) {
    auto one = neglected_queue();
    one.stats.summary.claimed = 1;
    one.stats.last_minute = {.finished = others_finished + sent, .failed = sent, .republished = sent};
    one.stats.republished = waiting;
    return verdict_on(one);
  };
  CHECK(with_retries(0, 250, 250) == "retrying");
  CHECK(with_retries(0, 0, 12) == "retrying"); // hourly ones
  CHECK(with_retries(500, 1, 12) == "working");
  auto late = neglected_queue();
  late.stats.summary.claimed = late.stats.republished = 1;
  late.stats.summary.oldest_visible_since = judged_at - old_queue_age;
  CHECK(verdict_on(late) == "behind");
}

TEST_CASE("health: a long job and the mark both explain why nothing is taken") {
  auto one = neglected_queue();
  CHECK(verdict_on(one) == "no_workers");
  one.stats.summary.claimed = 1;
  CHECK(verdict_on(one) == "working");
  one.stats.summary.oldest_visible_since = judged_at - old_queue_age;
  CHECK(verdict_on(one) == "behind");
  one.stats.summary.claimed = 0;
  one.settings.is_unattended = true;
  CHECK(verdict_on(one) == "unattended");
  one.settings.max_messages = 5;
  CHECK(verdict_on(one) == "full");
}

TEST_CASE("health: a job that keeps failing, or waits for days, is stuck unless that is intended") {
  const auto is_stuck = [](const surveyed_queue& one) {
    return judge_queue(judged_survey({one}), one).has(health_state::stuck);
  };
  auto failing = neglected_queue();
  failing.oldest_attempts = 19;
  CHECK_FALSE(is_stuck(failing));
  failing.oldest_attempts = 20;

  auto forgotten = neglected_queue();
  forgotten.stats.summary.oldest_visible_since = judged_at - std::chrono::days(3);
  CHECK_FALSE(is_stuck(forgotten)); // it will be `expiring`
  forgotten.oldest_never_expires = true;
  auto recent = forgotten, weekly = forgotten;
  recent.stats.summary.oldest_visible_since = judged_at - std::chrono::hours(71);
  weekly.settings.expected_wait = std::chrono::days(8);
  CHECK_FALSE(is_stuck(recent));
  CHECK_FALSE(is_stuck(weekly));

  for (const auto& stuck : {failing, forgotten}) {
    CHECK(is_stuck(stuck));
    const survey all = judged_survey({stuck});
    CHECK(std::ranges::count(diagnose_queues(&all), severity::warn, &finding::how) == 1);
    auto paused = stuck, unattended = stuck, dead_letters = stuck;
    paused.settings.take_paused = unattended.settings.is_unattended = dead_letters.oldest_is_dead_letter = true;
    for (const auto& exempt : {paused, unattended, dead_letters}) CHECK_FALSE(is_stuck(exempt));
  }
}

TEST_CASE("health: a new leader counts for a minute before it misses workers or successes") {
  auto one = neglected_queue();
  one.minute_full_at = judged_at + std::chrono::seconds(1);
  CHECK(verdict_on(one) == "checking");
  one.stats.retrying = one.stats.setbacks.failed = 50;
  CHECK(verdict_on(one) == "retrying");
  one.stats.last_minute.failed = 3;
  CHECK(verdict_on(one) == "failing");
}

TEST_CASE("health: doctor names a full queue without workers, but warns only of failures") {
  auto one = neglected_queue();
  one.settings.max_messages = 5;
  one.stats.last_minute.failed = 3;
  const auto all = judged_survey({one});
  const auto findings = diagnose_queues(&all);
  REQUIRE(findings.size() == 3);
  CHECK(findings[0].how == severity::warn);
  CHECK(findings[1].how == severity::ok);
  CHECK(findings[2].how == severity::ok);
}

TEST_CASE("health: a source shows the problems of its dead-letter queue and its subscriptions") {
  auto source = neglected_queue();
  source.stats.summary.visible = 0;
  source.settings.dead_letters = "lost";
  source.stats.summary.subscriptions = 1;
  auto delivery = neglected_queue("shop", "jobs@" + std::string(queue::subscription_id_bytes, 'a'));
  delivery.stats.summary.is_delivery_queue = true;
  CHECK(verdict_on(source) == "empty");
  CHECK(first_verdict(judged_survey({source, neglected_queue("shop", "lost")})) == "has_dead_letters");
  CHECK(first_verdict(judged_survey({source, delivery})) == "subscription_failing");
}

TEST_CASE("health: a paused subscription makes its source warn, without a finding") {
  auto source = neglected_queue();
  source.stats.summary.visible = 0;
  source.stats.summary.subscriptions = 1;
  auto delivery = neglected_queue("shop", "jobs@" + std::string(queue::subscription_id_bytes, 'a'));
  delivery.stats.summary.is_delivery_queue = delivery.settings.take_paused = true;
  const auto all = judged_survey({source, delivery});
  CHECK(first_verdict(all) == "subscription_paused");
  CHECK(diagnose_queues(&all).empty());
}

TEST_CASE("health: what was not read is unknown, and doctor says so") {
  auto one = neglected_queue();
  bool is_old = false;
  SUBCASE("never read") { one.has_details = false; }
  SUBCASE("its shard is silent") { one.is_silent = true; }
  SUBCASE("the survey is old") { is_old = true; }
  SUBCASE("changed long after it was read") {
    one.is_outdated = true;
    one.read_at = one.stats.summary.oldest_visible_since;
  }
  auto all = judged_survey(join_partitions({neglected_queue(), one}));
  all.is_old = is_old;
  CHECK(first_verdict(all) == "unknown");
  CHECK(diagnose_queues(&all).at(0).evidence.starts_with("their health is unknown"));
  CHECK(diagnose_queues(nullptr).at(0).how == severity::warn);
}

TEST_CASE("health: one account does not use up the findings") {
  const auto all =
      judged_survey({neglected_queue("big", "a"), neglected_queue("big", "b"), neglected_queue("small", "a")});
  const auto findings = diagnose_queues(&all, 2);
  REQUIRE(findings.size() == 3);
  CHECK(findings[1].object == "small/a");
  CHECK(findings[2].evidence == "1 more have the state no_workers");
}

TEST_CASE("health: busy queues do not keep a quiet one from being read") {
  queue_list queues(20, neglected_queue());
  for (std::size_t i = 0; i < 10; ++i) queues[i].is_outdated = true;
  queues.back().account = "other";
  for (int pass = 1; pass <= 10; ++pass) {
    std::vector<surveyed_queue*> chosen(queues.size());
    std::ranges::transform(queues, chosen.begin(), [](surveyed_queue& one) { return &one; });
    choose_for_reading(chosen, 4);
    REQUIRE(chosen.size() == 4);
    CHECK(chosen[1] == &queues.back());
    for (auto* const one : chosen) one->read_at = judged_at + std::chrono::seconds(pass);
  }
  CHECK(std::ranges::count(queues, judged_at, &surveyed_queue::read_at) == 0);
}

} // namespace burrow
