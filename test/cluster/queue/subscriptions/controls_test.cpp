// The backlog limit, early retries, copies of arrivals, and what a delivery queue follows.
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {
namespace {

struct controls_fixture : subscriptions_fixture {
  controls_fixture() { run({{{}, {}, queue::set_version{queue::version_webhook_controls}}}); }

  static queue::subscribe with_controls(queue::subscribe command, queue::delivery_controls controls) {
    command.options.value().controls = std::move(controls);
    return command;
  }
  template <class Value, class Given>
  void set_rule(const std::string& name, queue::setting which, std::optional<Value> queue::queue_rules::*rule,
                Given value) {
    queue::configure command;
    command.action = queue::configure_action::merge;
    command.to.named = queue::bit_of(which);
    command.to.values.rules.*rule = static_cast<Value>(value);
    REQUIRE(run_in<queue::settings_reply>(name, command).problem == errc::ok);
  }
  void finish_background_work() {
    for (int n = 0; n < 20; ++n) tick();
    REQUIRE(check() == "");
  }
  /// Claims the visible copies of subscription 1, and delays them for an hour.
  void fail_all() {
    queue::take claim;
    claim.limit = 500;
    claim.hide = 30s;
    queue::settle failures;
    for (const auto& item : run_in<queue::take_reply>(delivery(1), claim).items) {
      auto& target = failures.targets.emplace_back();
      target.id = item.shown_id();
      target.guard.receipt = item.claim;
      target.outcome = queue::job_outcome::retry;
      target.after = 1h;
      target.error = "failed";
    }
    run_in<queue::targets_reply>(delivery(1), failures);
  }
};

} // namespace

TEST_CASE_FIXTURE(controls_fixture, "controls: copies beyond the backlog limit become dead letters, oldest first") {
  auto command = with_controls(url_subscription(1), {.max_backlog = 3});
  command.options.value().dead_letter = "dead";
  command.options.value().shard = shard;
  add(command);
  put(items(5));
  const auto dead = list_of("dead"), originals = list_of(ref.queue);
  REQUIRE(dead.size() == 2);
  CHECK(dead[0].attributes.original_id == originals.at(0).shown_id());
  CHECK(dead[0].dead_letter.value().reason == "max_backlog");
  CHECK(subscriptions().at(0).visible == 3);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(controls_fixture, "controls: a new limit shortens a long backlog without another insert") {
  add(url_subscription(1));
  for (int n = 0; n < 12; ++n) put(items(100));
  auto change = with_controls(url_subscription(1), {.max_backlog = 10});
  change.action = queue::subscribe_action::change;
  add(change);
  finish_background_work();
  CHECK(subscriptions().at(0).visible == 10);
  rebuild();
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(controls_fixture, "controls: claimed copies count towards the backlog limit when their claims end") {
  add(with_controls(url_subscription(1), {.max_backlog = 100}));
  put(items(1));
  fail_all();
  std::uint32_t claims = 0;
  SUBCASE("a few") { claims = 3; }
  SUBCASE("more than an entry passes over") { claims = 99; }
  put(items(claims));
  queue::take claim;
  claim.limit = claims;
  claim.hide = 30s;
  const auto taken = run_in<queue::take_reply>(delivery(1), claim).items;
  REQUIRE(taken.size() == claims);
  for (int n = 0; n < 2; ++n) put(items(100));
  now = now + 2s;
  finish_background_work();
  const auto backlog = [&] { return subscriptions().at(0).visible + subscriptions().at(0).claimed; };
  CHECK(backlog() == 100 + claims);
  queue::list_messages all;
  all.match_hidden = true;
  all.limit = 1000;
  const auto listed = queue::ask(shard, now, {{ref.tenant, delivery(1)}, all}, state);
  const auto& copies = std::get<queue::messages_answer>(listed.result).items;
  for (const auto& one : taken) CHECK(std::ranges::count(copies, one.place, &queue::message::place) == 1);
  now = now + 60s;
  finish_background_work();
  CHECK(backlog() == 100);
}

TEST_CASE_FIXTURE(controls_fixture, "controls: a retry ends the delays of failures, but not those of the producer") {
  add(url_subscription(1));
  for (int n = 0; n < 4; ++n) put(items(100));
  put(items(1, {}, 600s));
  fail_all();
  REQUIRE(subscriptions().at(0).claimed == 400); // as in 0.2.0, where a retry extended the claim
  REQUIRE(subscriptions().at(0).delayed == 1);
  queue::subscribe change{.action = queue::subscribe_action::change, .id = subscription_id(1)};
  SUBCASE("a retry") { change.retries = true; }
  SUBCASE("a resume") { change.paused = false; }
  SUBCASE("a new URL") { change.options = queue::subscription_options{.url = "corrected"}; }
  add(change);
  finish_background_work();
  CHECK(subscriptions().at(0).visible == 400);
  CHECK(subscriptions().at(0).delayed == 1);
}

TEST_CASE_FIXTURE(controls_fixture,
                  "controls: raising the ttl of a delivery queue keeps its copies, and never shortens one") {
  const auto set_ttl = [&](int seconds) {
    set_rule(delivery(1), queue::setting::default_ttl, &queue::queue_rules::default_ttl_s, seconds);
    finish_background_work();
  };
  add(url_subscription(1));
  put(items(1));
  const instant first = list_of(delivery(1)).at(0).expires;
  set_ttl(60);
  put(items(1));
  set_ttl(600);
  const auto copies = list_of(delivery(1));
  CHECK(copies.at(0).expires == first);
  CHECK(copies.at(1).expires == copies.at(1).created + 600s);
}

TEST_CASE_FIXTURE(controls_fixture, "controls: a webhook follows the order of its source") {
  add(url_subscription(1));
  put(items(3));
  for (const auto mode : {queue::group_mode::fifo, queue::group_mode::none}) {
    set_rule(ref.queue, queue::setting::groups, &queue::queue_rules::groups, mode);
    CHECK(changes_reported() == 1);
    CHECK(subscriptions().at(0).ordered == (mode == queue::group_mode::fifo));
    finish_background_work();
  }
}

TEST_CASE_FIXTURE(controls_fixture, "controls: a loop of subscriptions that copy arrivals ends") {
  add(with_controls(queue_subscription(1, "other", shard), {.copies_arrivals = true}));
  const auto back = with_controls(queue_subscription(2, ref.queue, shard), {.copies_arrivals = true});
  REQUIRE(run_in<queue::subscription_reply>("other", back).problem == errc::ok);
  put(items(1));
  finish_background_work();
  CHECK(list_of(ref.queue).size() + list_of("other").size() == 2 + queue::copy_hops_max);
  CHECK_FALSE(queue::pending(state).sweeping);
  remove_all(ref.queue);
  remove_all("other");
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(controls_fixture,
                  "controls: a repeated report is stored once, and deliveries do not displace a failure") {
  add(url_subscription(1));
  const auto report = [&](std::uint16_t status, std::int64_t at) {
    const queue::delivery_attempt attempt{.at = {at}, .status = status};
    add({.action = queue::subscribe_action::change,
         .id = subscription_id(1),
         .attempt = attempt,
         .attempts = {attempt}});
  };
  for (const std::int64_t at : {1, 1, 2, 3}) report(401, at);
  CHECK(subscriptions().at(0).record.recent_attempts.size() == 3);
  CHECK(subscriptions().at(0).health.needs_attention(0, now));
  for (std::int64_t at = 4; at < 50; ++at) report(204, at);
  const auto view = subscriptions().at(0);
  CHECK(view.record.recent_attempts.size() == queue::recent_attempts_max);
  CHECK(view.record.recent_attempts.front().status == 401);
  CHECK(view.health == queue::delivery_health{});
}

} // namespace burrow::test
