// The queue machine and the scheduler together, without actors.
#include "cluster/base/random.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/queue/machine.hpp"
#include "cluster/queue/rebuild.hpp"
#include "cluster/queue/types/jobs/schedule_guard.hpp"
#include "cluster/queue/types/version_needed.hpp"
#include "cluster/schedule/scheduler.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

namespace burrow::schedules {
namespace {

using namespace std::chrono_literals;
using queue::change_schedule;
using queue::schedule_action;

struct schedule_fixture : test::machine_fixture {
  bool has_zones = true;
  account_terms terms;
  zone_finder zones = [this](const std::string&) {
    return has_zones ? std::optional(cctz::utc_time_zone()) : std::nullopt;
  };
  scheduler core{zones, [this](const tenant_id&) { return terms; }};
  std::vector<tenant_id> sent_by;
  std::uint64_t counted_missed = 0;

  schedule_fixture() { run({{{}, {}, queue::set_version{queue::version_schedules}}}); }

  static change_schedule every(std::uint32_t seconds, std::string name = "tick") {
    return {.run = {.name = std::move(name)}, .timing = {.every_s = seconds}, .message = {.body = "body"}};
  }
  errc change(const change_schedule& command) { return run_one<queue::done_reply>(command).problem; }
  errc set_paused(bool paused) {
    return change({.action = schedule_action::set_paused, .run = {.name = "tick"}, .paused = paused});
  }
  errc configure(queue::setting which, const queue::queue_rules& rules) {
    queue::configure command;
    command.action = queue::configure_action::merge;
    command.to.named = queue::bit_of(which);
    command.to.values.rules = rules;
    command.new_shards = {{2}};
    return run_one<queue::settings_reply>(command).problem;
  }
  void pause_inserts(bool paused) {
    queue::queue_rules rules;
    rules.pause_insert = paused;
    REQUIRE(configure(queue::setting::pause_insert, rules) == errc::ok);
  }
  queue::schedule shown() {
    return ask<queue::schedules_answer>(queue::list_schedules{.name = "tick", .with_messages = true}).items.at(0);
  }

  operation_result perform(const operation& request) {
    operation_result out;
    if (const auto* const query = std::get_if<queue::list_schedules>(&request.what)) {
      out.what = std::get<queue::schedules_answer>(queue::ask(shard, now, {request.queue, *query}, state).result);
    } else if (const auto* const insert = std::get_if<queue::insert>(&request.what)) {
      const auto reply = std::get<queue::insert_reply>(run({{request.queue, {}, *insert}}).replies.at(0));
      if (reply.items.at(0).problem == errc::ok) sent_by.push_back(request.queue.tenant);
      out.what = reply;
    } else {
      const auto& outcome = run({{request.queue, {}, std::get<change_schedule>(request.what)}});
      out.what = std::get<queue::done_reply>(outcome.replies.at(0));
    }
    return out;
  }

  /// Lets time pass, and then does what a leader does.
  void lead_after(duration time) {
    pass(time);
    const duration steady{now.ms};
    if (const instant due = queue::pending(state).schedule_due; due != no_instant && due <= now)
      core.shard_is_due(shard, steady);
    for (bool is_idle = false; !is_idle;) {
      const auto effects = core.take_effects();
      counted_missed += effects.missed;
      is_idle = effects.listings.empty() && effects.requests.empty();
      for (const auto& listing : effects.listings) {
        const auto page = ask<queue::due_schedules_answer>(listing.query);
        core.listed(listing.number, &page, steady);
      }
      for (const auto& request : effects.requests) core.completed(request.number, perform(*request.what), steady);
    }
  }
};

} // namespace

TEST_CASE_FIXTURE(schedule_fixture, "a schedule sends one message per due time, never early and without drift") {
  const instant start = now;
  REQUIRE(change(every(10)) == errc::ok);
  const auto idle_index = index;
  lead_after(9999ms);
  CHECK(index == idle_index);
  CHECK(queue::pending(state).earliest == no_instant);
  lead_after(701ms);
  CHECK(list().items.at(0).attributes.meta ==
        std::map<std::string, std::string>{{"schedule", "tick"}, {"scheduled-at", "2023-11-14T22:13:30.000Z"}});
  CHECK(shown().due == start + 20s);
  lead_after(45s);
  CHECK(stats().visible == 2);
  CHECK(shown().last == queue::schedule_attempt{start + 50s, now, "sent"});
  CHECK(shown().missed == 3);
  CHECK(counted_missed == 3);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(schedule_fixture, "apply refuses the run of a schedule that is early, repeated or outdated") {
  REQUIRE(change(every(10)) == errc::ok);
  const auto planned = [&](duration ahead) {
    return std::get<queue::insert>(plan_run(shown(), now + ahead, zones).what);
  };
  const auto first = planned(10s);
  CHECK(put(first).items.at(0).problem == errc::etag_mismatch);
  pass(10s);
  CHECK(put(first).items.at(0).problem == errc::ok);
  CHECK(put(first).items.at(0).problem == errc::etag_mismatch);
  pass(10s);
  const auto second = planned(0s);
  auto replacement = every(10);
  replacement.message.body = "other";
  REQUIRE(change(replacement) == errc::ok);
  CHECK(put(second).items.at(0).problem == errc::etag_mismatch);
  lead_after(0s); // unchanged timing has kept the due time
  CHECK(list().items.at(1).body.size == 5);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(schedule_fixture,
                  "a refused schedule is retried until its next due time, and then counts as missed") {
  REQUIRE(change(every(25)) == errc::ok);
  pause_inserts(true);
  lead_after(25s);
  CHECK(shown().last.value().result == "queue-paused");
  CHECK(shown().retry_at == now + 10s);
  lead_after(20s);
  CHECK(shown().retry_at == now + 5s);
  CHECK(shown().missed == 0);
  terms.is_suspended = true;
  lead_after(5s);
  CHECK(shown().last.value().result == "account-suspended");
  CHECK(shown().missed == 1);
  terms.is_suspended = false;
  pause_inserts(false);
  lead_after(10s);
  CHECK(shown().last == queue::schedule_attempt{now - 10s, now, "sent"});
  CHECK(counted_missed == 1);
}

TEST_CASE_FIXTURE(schedule_fixture, "the leader computes a cron schedule's times, and reports a missing zone") {
  auto command = every(0);
  command.timing = {"* * * * *", "Europe/Berlin"};
  REQUIRE(change(command) == errc::ok);
  has_zones = false;
  lead_after(1s);
  CHECK(shown().last.value().result == unknown_zone_result);
  has_zones = true;
  lead_after(10s);
  CHECK(shown().due == instant{1'700'000'040'000});
  lead_after(std::chrono::minutes(12'000));
  lead_after(1s);
  lead_after(1s);
  CHECK(stats().visible == 1);
  CHECK(shown().missed == 11'999);
}

TEST_CASE_FIXTURE(schedule_fixture, "a schedule cannot have a group in a partitioned queue, in either order") {
  shard = {1};
  auto grouped = every(10);
  grouped.message.attributes.group = "g";
  queue::queue_rules two;
  two.partitions = 2;
  REQUIRE(change(grouped) == errc::ok);
  CHECK(configure(queue::setting::partitions, two) == errc::invalid_settings);
  REQUIRE(change(every(10)) == errc::ok);
  CHECK(configure(queue::setting::partitions, two) == errc::ok);
  CHECK(change(grouped) == errc::partitioned);
}

TEST_CASE_FIXTURE(schedule_fixture, "a schedule without a group sends nothing into a queue that became a FIFO queue") {
  ref.queue = "jobs.fifo";
  REQUIRE(change(every(10)) == errc::ok);
  queue::queue_rules fifo;
  fifo.groups = queue::group_mode::fifo;
  REQUIRE(configure(queue::setting::groups, fifo) == errc::ok);
  lead_after(10s);
  CHECK(shown().last.value().result == "group-required");
  CHECK(sent_by.empty());
  CHECK(change(every(10, "second")) == errc::group_required);
}

TEST_CASE_FIXTURE(schedule_fixture,
                  "schedules count for their account, survive a purge and a repair, and end with the queue") {
  auto limited = every(10, "second");
  limited.schedules_max = 1;
  REQUIRE(change(every(10)) == errc::ok);
  CHECK(change(limited) == errc::quota_exceeded);
  for (int n = 1; n < 1000; ++n) REQUIRE(change(every(10, std::to_string(n))) == errc::ok);
  CHECK(change(every(10, "one more")) == errc::quota_exceeded);
  run_one<queue::purge_reply>(queue::purge{});
  const auto before = shown();
  test::map_view rebuilt;
  queue::rebuilder repair({shard, {++index}, now}, rebuilt, [](const queue::body_ref&) { return true; });
  for (const auto& [key, value] : state.pairs) repair.pair(key, value);
  for (const auto& pair : repair.take()) rebuilt.pairs.insert_or_assign(pair.key, pair.value.value());
  state.pairs = rebuilt.pairs;
  CHECK(shown() == before);
  CHECK(queue::pending(state).schedule_due == before.due);
  const auto usage = ask<queue::tenants_answer>(queue::tenant_total{ref.tenant}).items.at(0);
  CHECK((usage.queues == 1 && usage.schedules == 1000 && usage.bytes == 64'000));
  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  run_one<queue::settings_reply>(deletion);
  CHECK(ask<queue::tenants_answer>(queue::tenant_total{ref.tenant}).items.empty());
  CHECK(queue::pending(state).schedule_due == no_instant);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(schedule_fixture, "accounts take turns when many schedules are due") {
  for (int n = 0; n < 600; ++n) REQUIRE(change(every(10, std::to_string(n))) == errc::ok);
  ref.tenant = "bob";
  REQUIRE(change(every(10)) == errc::ok);
  lead_after(10s);
  CHECK(sent_by.size() == 601);
  CHECK(std::ranges::find(sent_by, "bob") - sent_by.begin() < 64);
}

TEST_CASE_FIXTURE(schedule_fixture, "schedules do what a model of their due times does") {
  random chance(55);
  auto command = every(10);
  command.skips_overlap = true;
  REQUIRE(change(command) == errc::ok);
  instant due = now + 10s;
  std::uint64_t sent = 0, missed = 0;
  bool is_paused = false, has_message = false;
  for (int step = 0; step < 500; ++step) {
    if (chance.chance(100)) REQUIRE(set_paused(is_paused = !is_paused) == errc::ok);
    if (chance.chance(400)) has_message = take_away(1).visible_left;
    lead_after(duration{static_cast<std::int64_t>(chance.below(chance.chance(100) ? 50'000 : 8000))});
    std::uint64_t passed = 0;
    for (; due <= now; due = due + 10s) ++passed;
    if (passed > 0 && !is_paused) {
      missed += passed - 1;
      CHECK(shown().last.value().result == (has_message ? "skipped" : "sent"));
      sent += std::exchange(has_message, true) ? 0 : 1;
    }
    REQUIRE(sent_by.size() == sent);
    REQUIRE(shown().missed == missed);
    REQUIRE(shown().due == (is_paused ? no_instant : due));
    REQUIRE(check() == "");
  }
}

TEST_CASE_FIXTURE(schedule_fixture, "a conditional change needs the current revision of its schedule") {
  run({{{}, {}, queue::set_version{queue::version_0_10}}});
  auto command = every(10);
  CHECK(queue::version_needed(command) == queue::version_first);
  command.run.revision = queue::absent_schedule_revision;
  CHECK(queue::version_needed(command) == queue::version_0_10);
  REQUIRE(change(command) == errc::ok);
  CHECK(change(command) == errc::etag_mismatch);

  command.run.revision = shown().revision;
  REQUIRE(set_paused(true) == errc::ok);
  for (const auto action : {schedule_action::put, schedule_action::set_paused, schedule_action::erase}) {
    command.action = action;
    CHECK(change(command) == errc::etag_mismatch);
  }
  command.run.revision = shown().revision;
  CHECK(change(command) == errc::ok);
  command.action = schedule_action::put;
  CHECK(change(command) == errc::etag_mismatch);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(schedule_fixture, "a manual run with an idempotency key sends one message from version 13") {
  REQUIRE(change(every(10)) == errc::ok);
  operation request = plan_manual_run(shown(), now);
  auto& insert = std::get<queue::insert>(request.what);
  insert.idempotency_key = "click";
  insert.bounds = {600s, 10, 10};
  CHECK(queue::version_needed(insert) == queue::version_0_10);
  const auto send = [&] { return std::get<queue::insert_reply>(perform(request).what); };
  run({{{}, {}, queue::set_version{queue::version_0_9}}});
  CHECK(send().items.at(0).id != send().items.at(0).id);

  run({{{}, {}, queue::set_version{queue::version_0_10}}});
  const auto first = send();
  REQUIRE(change(every(20)) == errc::ok);
  const auto second = send();
  CHECK(!first.replayed);
  CHECK(second.replayed);
  CHECK(second.items.at(0).id == first.items.at(0).id);
  insert.idempotency_key = "stale";
  CHECK(send().items.at(0).problem == errc::etag_mismatch);
  CHECK(check() == "");
}

TEST_CASE("the commands of schedules survive the log, and need version 6") {
  const queue::schedule_run planned{"name", 1, {2}, {3}, {4}, 5};
  change_schedule full{schedule_action::put, planned, {"@daily", "UTC"}, {"body", 6}, true, true, "why",
                       {.ttl = 7s},          8};
  full.message.attributes.meta["name"] = "value";
  queue::insert insert;
  insert.scheduled = planned;
  for (const queue::action& command : {queue::action{full}, {insert}}) {
    const auto decoded = codec::decode_command(codec::encode_command({{1}, {{{{"ann", "one"}, {}, command}}}}), {});
    CHECK(decoded.value().what.commands.at(0).what == command);
  }
}

} // namespace burrow::schedules
