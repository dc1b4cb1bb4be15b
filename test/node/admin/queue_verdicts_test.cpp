// Sick and healthy queues on real replicas and simulated time. At every step, the view of the queue, the list and the
// records of a scrape must have the expected verdict.
#include "node/admin/health/queue_health.hpp"
#include "node/admin/survey/queue_details.hpp"
#include "node/admin/survey/queue_lister.hpp"
#include "test/node/admin/memory_shards.hpp"

namespace burrow {
namespace {

using queue::job_outcome;
using std::chrono::seconds;

/// One queue with its producers and workers. Times are in seconds.
struct watched_queue {
  const queue_ref name{"shop", "jobs"};
  test::memory_shards shards{2};
  int time = 0;
  std::size_t partition = 0;
  std::uint32_t groups = 2;
  queue::defaults account{};
  std::vector<queue::message> held{};

  void put(std::uint32_t count, std::uint32_t bytes = 1, int delay = 0) {
    const shared_bytes body(std::string(bytes, 'x'));
    queue::insert command;
    command.fallback = account;
    for (std::uint32_t i = 0; i < count; ++i) {
      auto& item = command.items.emplace_back();
      item.body = i;
      item.body_size = bytes;
      item.body_hash = hash_of(body.view());
      item.hide = seconds(delay);
      item.attributes.group = std::to_string(i % groups);
    }
    shards.run<queue::insert_reply>(name, command, partition, std::vector(count, body));
  }

  void claim(std::uint32_t limit, int hide = 30) {
    queue::take command;
    command.limit = limit;
    command.hide = seconds(hide);
    held = shards.run<queue::take_reply>(name, command, partition).items;
  }

  /// Like ChangeMessageVisibility.
  void extend(int hide) {
    for (const auto& job : held)
      shards.run<queue::targets_reply>(name, queue::change{{{job.shown_id(), {}}}, {}, seconds(hide)}, partition);
  }

  void report(job_outcome outcome, int after = 0) {
    queue::settle command;
    for (const auto& job : std::exchange(held, {})) {
      command.targets.push_back({job.shown_id(), {}, outcome, seconds(after), "an error"});
      command.targets.back().guard.receipt = job.claim;
    }
    if (!command.targets.empty()) shards.run<queue::targets_reply>(name, command, partition);
  }

  void work(std::uint32_t limit, job_outcome outcome = job_outcome::done, int after = 0) {
    claim(limit);
    report(outcome, after);
  }
};

/// From the first time to the second, the verdict has this name or severity, and its explanation contains the text.
struct expected_verdict {
  int from, until;
  std::string verdict;
  std::string text{};
};

struct queue_situation {
  std::string name;
  std::uint32_t backlog;
  void (*step)(watched_queue&);
  std::vector<expected_verdict> expected{{0, 420, "ok"}};
  void (*configure)(queue::queue_rules&) = [](queue::queue_rules&) {};
  int step_length = 10;
};

void steady_work(watched_queue& jobs) {
  jobs.put(4);
  jobs.work(4);
}

void fail_with_back_off(watched_queue& jobs) {
  jobs.claim(10);
  jobs.extend(120);
}

void fail_until_deleted(watched_queue& jobs) {
  if (jobs.time == 0) jobs.claim(1, 120);
  if (jobs.time == 0) jobs.put(1, 1, 3600);
  if (jobs.time != 300) return;
  queue::remove deletion{{{jobs.held.at(0).shown_id(), {}}}};
  jobs.shards.run<queue::targets_reply>(jobs.name, deletion);
}

void fail_across_restart(watched_queue& jobs) {
  if (jobs.time == 310) jobs.shards.restart();
  fail_with_back_off(jobs);
}

void fail_until_fixed(watched_queue& jobs) {
  jobs.claim(10, 120);
  if (jobs.time >= 360) jobs.report(job_outcome::done);
}

void fail_all_but_the_last(watched_queue& jobs) {
  jobs.work(10, job_outcome::retry, 3600);
  jobs.work(1);
}

void fail_three_twice(watched_queue& jobs) {
  if (jobs.time == 0) jobs.work(100);
  if (jobs.time == 0) jobs.work(97);
  jobs.work(3, job_outcome::retry, jobs.time == 0 ? 5 : 3600);
}

void fail_first_of_groups(watched_queue& jobs) {
  jobs.groups = 3;
  jobs.put(3);
  jobs.work(3, job_outcome::retry, jobs.time == 0 ? 5 : 3600);
}

void hold_between_successes(watched_queue& jobs) {
  jobs.put(1);
  jobs.work(2);
  jobs.work(2, job_outcome::release, 100);
}

void hold_fair_groups(queue::queue_rules& rules) {
  rules.groups = queue::group_mode::fair;
  rules.release_holds_group = true;
}

void send_too_much(watched_queue& jobs) {
  jobs.put(jobs.time <= 100 ? 5 : 1, 600);
  jobs.work(5);
  jobs.put(1);
}

void exceed_the_quota(watched_queue& jobs) {
  jobs.account.tenant_bytes_max = 2000;
  send_too_much(jobs);
}

void look_once(watched_queue& jobs) {
  if (jobs.time == 0) jobs.claim(5);
}

void change_leader(watched_queue& jobs) {
  if (jobs.time == 120) jobs.shards.restart();
}

/// The job dies after its second run.
void empty_hourly(watched_queue& jobs) {
  if (jobs.time == 3600 || jobs.time == 7200) jobs.work(100);
  jobs.put(1);
}

void run_for_ten_minutes(watched_queue& jobs) {
  if (jobs.time % 600 != 0) return;
  jobs.report(job_outcome::done);
  jobs.put(3);
  jobs.claim(3, 900);
}

void keep_extending(watched_queue& jobs) {
  look_once(jobs);
  jobs.extend(30);
}

void redeploy_twice(watched_queue& jobs) {
  if (jobs.time == 100 || jobs.time == 200) jobs.report(job_outcome::release);
  if (jobs.held.empty()) jobs.claim(5, 900);
}

void hold_until_eta(watched_queue& jobs) {
  jobs.put(1);
  jobs.claim(10, 1800);
}

void retry_three_percent(watched_queue& jobs) {
  jobs.put(33);
  jobs.work(32);
  jobs.work(1, job_outcome::retry, 600);
}

void work_on_partitions(watched_queue& jobs) {
  jobs.partition = 1 - jobs.partition;
  steady_work(jobs);
}

// clang-format off
const std::vector<queue_situation> queue_situations{
    {"every SQS job fails, with a back-off", 8, fail_with_back_off, {{130, 230, "retrying"}, {260, 420, "failing"}}},
    {"every SQS job times out", 8, [](auto& jobs) { jobs.claim(10, 300); },
     {{310, 590, "retrying"}, {620, 900, "failing"}}},
    {"two jobs keep failing", 2, fail_with_back_off, {{130, 600, "retrying"}}},
    {"seven jobs keep failing", 7, fail_with_back_off, {{250, 290, "failing"}, {310, 350, "retrying"}}},
    {"three failing jobs block their fifo groups", 0, fail_first_of_groups, {{100, 420, "failing"}},
     [](auto& rules) { rules.groups = queue::group_mode::fifo; }},
    {"twenty jobs keep failing", 20, fail_with_back_off, {{260, 600, "failing"}}},
    {"three jobs of a batch wait for their third attempt", 200, fail_three_twice, {{100, 420, "retrying"}}},
    {"four long jobs run after two lost workers", 4, [](auto& jobs) { jobs.claim(4, jobs.time < 60 ? 30 : 900); },
     {{150, 420, "retrying"}}},
    {"failures outlast a restart", 8, fail_across_restart, {{260, 420, "failing"}}},
    {"the worker is fixed", 8, fail_until_fixed, {{260, 350, "failing"}, {450, 480, "ok"}}},
    {"the failed job is deleted", 1, fail_until_deleted, {{130, 290, "retrying"}, {300, 420, "ok"}},
     [](auto& rules) { rules.retry_delay_s = 3600; }},
    {"many jobs report an error, and wait for an hour", 10, [](auto& jobs) { jobs.work(10, job_outcome::retry, 3600); },
     {{0, 420, "failing"}}},
    {"one job finishes after many errors", 11, fail_all_but_the_last, {{0, 200, "failing", "will be retried"}}},
    {"the application is down", 20, [](auto& jobs) { jobs.work(1, job_outcome::release); }, {{70, 420, "handed_back"}}},
    {"every job exits with 75", 5, [](auto& jobs) { jobs.work(5, job_outcome::release, 10); },
     {{80, 420, "handed_back"}}},
    {"max_bytes refuses most inserts", 0, send_too_much, {{0, 150, "full", "max_bytes"}, {170, 200, "ok"}},
     [](auto& rules) { rules.max_bytes = 1000; rules.max_messages = 100; }},
    {"max_messages refuses some", 0, send_too_much, {{0, 150, "full", "max_messages"}, {170, 200, "ok"}},
     [](auto& rules) { rules.max_bytes = 9000; rules.max_messages = 3; }},
    {"the account's quota refuses some", 0, exceed_the_quota, {{0, 150, "full", "stored bytes"}, {170, 200, "ok"}}},
    {"the queue stays at its limit", 5, keep_extending, {{0, 200, "full", "max_messages"}},
     [](auto& rules) { rules.max_messages = 5; }},
    {"a console looks at a queue without workers", 5, look_once,
     {{0, 20, "ok"}, {40, 80, "retrying"}, {100, 200, "no_workers"}}},
    {"a console looks at a queue with a periodic worker", 5, look_once, {{40, 420, "warn"}},
     [](auto& rules) { rules.expected_wait_s = 3600; }},
    {"the leader of a queue without workers changes", 5, change_leader,
     {{70, 110, "no_workers"}, {120, 160, "checking", "still looking"}, {190, 240, "no_workers"}}},
    {"a cron job empties the queue", 0, empty_hourly,
     {{0, 12'300, "ok"}, {12'900, 14'400, "no_workers", "expected_wait"}},
     [](auto& rules) { rules.expected_wait_s = 5400; }, 300},

    {"steady work", 0, steady_work},
    {"steady work with partitions", 0, work_on_partitions, {{0, 420, "ok"}}, [](auto& rules) { rules.partitions = 2; }},
    {"steady work with fifo", 0, steady_work, {{0, 420, "ok"}},
     [](auto& rules) { rules.groups = queue::group_mode::fifo; }},
    {"every group is held again and again", 20, [](auto& jobs) { jobs.work(4, job_outcome::release, 100); },
     {{0, 90, "groups_held", "2 groups are held"}, {120, 420, "handed_back"}}, hold_fair_groups},
    {"one group is held again and again", 0, [](auto& jobs) { jobs.put(1); jobs.work(4, job_outcome::release, 20); },
     {{0, 420, "groups_held"}}, hold_fair_groups},
    {"one long hold", 20, [](auto& jobs) { jobs.work(4, job_outcome::release, 3600); }, {{0, 420, "groups_held"}},
     hold_fair_groups},
    {"holds between successes", 20, hold_between_successes, {{0, 420, "ok"}}, hold_fair_groups},
    {"a hold exceeds expected_wait", 20, [](auto& jobs) { jobs.work(4, job_outcome::release, 3600); },
     {{0, 50, "groups_held"}, {70, 200, "behind", "release_holds_group"}},
     [](auto& rules) { hold_fair_groups(rules); rules.expected_wait_s = 60; }},
    {"group_rate exceeds expected_wait", 20, [](auto& jobs) { jobs.work(4); },
     {{0, 50, "groups_limited"}, {70, 420, "behind", "Raise group_rate"}},
     [](auto& rules) { rules.groups = queue::group_mode::fair; rules.group_rate = 1;
                       rules.group_rate_period_s = 100; rules.expected_wait_s = 60; }},
    {"groups are limited, and then the workers stop", 20, [](auto& jobs) { if (jobs.time <= 400) jobs.work(4); },
     {{0, 490, "groups_limited", "until"}, {500, 550, "ok"}, {590, 620, "no_workers"}},
     [](auto& rules) { rules.groups = queue::group_mode::fifo; rules.group_rate = 1;
                       rules.group_rate_period_s = 100; }},
    {"jobs of ten minutes", 0, run_for_ten_minutes, {{0, 1300, "ok"}}},
    {"long jobs during two deployments", 5, redeploy_twice, {{0, 190, "ok"}, {270, 420, "ok"}}},
    {"extended visibility", 5, keep_extending},
    {"Celery's tasks with an ETA", 0, hold_until_eta},
    {"3 % retries", 0, retry_three_percent},
    {"delayed jobs", 0, [](auto& jobs) { jobs.put(2, 1, 3600); }},
    {"one job waits for something", 1, [](auto& jobs) { jobs.work(5, job_outcome::release, 10); }},
};
// clang-format on

void check_verdict(const survey& all, const queue_ref& name, const expected_verdict& expected) {
  const auto* const record = all.find(name);
  const health_state state = record != nullptr ? judge_queue(all, *record).verdict() : health_state::empty;
  if (health_name(severity_of(state)) != expected.verdict) CHECK(std::string(health_name(state)) == expected.verdict);
  if (record == nullptr) return;
  const health_text explanation = explain_health(state, all, *record);
  const std::string text = explanation.cause + ' ' + explanation.next_step;
  CHECK_MESSAGE(text.find(expected.text) != std::string::npos, text);
}

void watch_situation(const queue_situation& situation) {
  watched_queue jobs;
  const auto clock = [&] { return jobs.shards.now(); };
  queue_lister for_views(jobs.shards, {lister_scope::cluster, 100, clock});
  queue_lister for_metrics(jobs.shards, {lister_scope::led_shards, 100, clock});
  queue::queue_rules rules;
  situation.configure(rules);
  jobs.shards.configure(jobs.name, rules);
  if (situation.backlog > 0) jobs.put(situation.backlog);

  for (; jobs.time <= situation.expected.back().until; jobs.time += situation.step_length) {
    INFO(situation.name << ", after " << jobs.time << " s");
    situation.step(jobs);
    const auto never = [](std::size_t) { return false; };
    const std::array views{survey_one_queue(jobs.shards, jobs.name, false).value_or(single_survey{}).related,
                           *for_views.list(never), *for_metrics.list(never)};
    REQUIRE(views.front().complete);
    for (const auto& expected : situation.expected)
      if (expected.from <= jobs.time && jobs.time <= expected.until)
        for (const survey& view : views) check_verdict(view, jobs.name, expected);
    jobs.shards.pass(seconds(situation.step_length));
  }
}

} // namespace

TEST_CASE("verdicts: a sick queue is never green, and a healthy one always is") {
  for (const auto& situation : queue_situations) watch_situation(situation);
}

} // namespace burrow
