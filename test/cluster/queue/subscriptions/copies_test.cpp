// What an insert copies, how the copies share its body, and how they reach a target queue.
#include "cluster/queue/types/shares.hpp"
#include "cluster/replica/admission/admission.hpp"
#include "cluster/replica/replica_limits.hpp"
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {
namespace {

constexpr std::uint64_t room_for_copies = limits::moves_open_max / 4 * 3;

/// How often an entry is abandoned if nothing is in memory.
int rounds_of_loading(subscriptions_fixture& f, const queue::action& what) {
  f.state.is_cold = [] { return true; };
  int rounds = 0;
  for (; rounds < 100; ++rounds) {
    const auto missing = queue::apply({f.shard, {f.index + 1}, f.now}, {{{f.ref, {}, what}}}, f.state).missing;
    if (missing.empty()) break;
    f.state.load(missing);
  }
  return rounds;
}

} // namespace

TEST_CASE_FIXTURE(subscriptions_fixture, "each subscription gets a copy, and the last holder takes the body") {
  add(url_subscription(1));
  add(url_subscription(2));
  auto what = named({"order"});
  what.items[0].attributes.content_type = "text/plain";
  what.items[0].ttl = 5s;
  const auto stored = put(what).items.at(0);
  const auto copy = list_of(delivery(1)).at(0);
  CHECK(copy.name.empty());
  CHECK(copy.id != stored.id);
  CHECK(copy.attributes.content_type == "text/plain");
  CHECK(copy.expires == now + std::chrono::seconds(limits::default_ttl_s));
  CHECK(copy.body == read("order").body);
  CHECK(last.usage.at(0).bytes == 30);
  CHECK(remove_all(ref.queue) == 1);
  CHECK(remove_all(delivery(1)) == 1);
  CHECK(bodies.size() == 1);
  CHECK(check() == "");
  CHECK(remove_all(delivery(2)) == 1);
  CHECK(bodies.empty());
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscription gets replacements but neither duplicates nor arrivals") {
  add(url_subscription(1));
  put(named({"a"}));
  put(named({"a"}));
  auto keyed = items(1);
  keyed.idempotency_key = "key";
  keyed.bounds.window = 1min;
  put(keyed);
  CHECK(put(keyed).replayed);
  bring(1, 1);
  CHECK(stats().visible == 3);
  CHECK(list_of(delivery(1)).size() == 3);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a rejected atomic insert leaves no copy for any subscription") {
  add(url_subscription(1));
  add(queue_subscription(2, "near", here));
  add(queue_subscription(3, "away", far));
  auto what = items(3);
  what.atomic = true;
  what.items[2].guard.if_match_any = true;
  CHECK(put(what).problem == errc::batch_rejected);
  CHECK(list_of(delivery(1)).empty());
  CHECK(list_of("near").empty());
  CHECK(leaving().items.empty());
  CHECK(bodies.empty());
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "copies for subscriptions count towards the account's bytes") {
  add(url_subscription(1));
  add(url_subscription(2));
  auto what = items(2);
  what.fallback.tenant_bytes_max = 59;
  const auto reply = put(what);
  CHECK(reply.items.at(0).problem == errc::ok);
  CHECK(reply.items.at(1).problem == errc::quota_exceeded);
  CHECK(list_of(delivery(2)).size() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "copies for subscriptions count towards the work of an entry") {
  for (std::uint64_t n = 0; n < queue::subscriptions_per_queue_max; ++n) add(url_subscription(n));
  auto what = items(13);
  what.atomic = true;
  CHECK(put(what).problem == errc::too_many_copies);
  what.items.pop_back();
  CHECK(put(what).problem == errc::ok);
  const auto reply = put(items(20));
  CHECK(reply.items.at(14).problem == errc::ok);
  CHECK(reply.items.at(15).problem == errc::busy);
  CHECK(list_of(delivery(63)).size() == 12 + 15);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "an insert that announces its subscriptions keeps its share of an entry") {
  for (std::uint64_t n = 0; n < queue::subscriptions_per_queue_max; ++n) add(url_subscription(n));
  auto what = items(10);
  what.copies = queue::subscriptions_per_queue_max;
  std::vector<queue::command> commands(100, {{ref.tenant, "other"}, {}, queue::purge{}});
  commands.front() = {ref, {}, what};
  CHECK(queue::share_of(commands.front()) == 650);
  CHECK(std::get<queue::insert_reply>(run(commands).replies[0]).items.at(9).problem == errc::ok);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscribed queue gets its copy in the same entry, with the delay") {
  add(queue_subscription(1, "near", here));
  add(queue_subscription(2, "away", far));
  put(items(1, {}, 5s));
  CHECK(stats_of("near").delayed == 1);
  const auto moving = leaving().items;
  REQUIRE(moving.size() == 1);
  CHECK(moving[0].to.queue == "away");
  CHECK(moving[0].delayed_until == now + 5s);
  CHECK(!moving[0].what.dead_letter);
  CHECK(remove_all(ref.queue) + remove_all("near") == 2);
  CHECK(bodies.size() == 1);
  have_left(1);
  CHECK(bodies.empty());
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a replacement from before the upgrade cancels only its own copy") {
  run({{{}, {}, queue::set_version{queue::version_0_9}}});
  add(url_subscription(1));
  put(named({"job"}));
  auto delayed = named({"job"});
  delayed.items[0].hide = 1h;
  SUBCASE("in an entry of its own") { put(delayed); }
  SUBCASE("in the entry of an earlier replacement") {
    auto both = named({"job", "job"});
    both.items[1].hide = 1h;
    put(both);
  }
  const auto visible = stats_of(delivery(1)).visible;
  run({{{}, {}, queue::set_version{queue::version_0_10}}});
  run_one<queue::targets_reply>(queue::remove{{{"job", {}}}});
  CHECK(stats_of(delivery(1)).visible == visible);
  CHECK(stats_of(delivery(1)).delayed == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a copy that is due outlasts a message that was delayed later") {
  run({{{}, {}, queue::set_version{queue::version_0_10}}});
  add(url_subscription(1));
  put(named({"job"}));
  run_one<queue::targets_reply>(queue::change{{{"job", {}}}, {}, 1h});
  run_one<queue::targets_reply>(queue::remove{{{"job", {}}}});
  CHECK(stats_of(delivery(1)).visible == 1);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a paused subscription keeps its copies and forwards them in order") {
  add(queue_subscription(1, "near", here));
  add(pause_command(1, true));
  put_many(1500);
  CHECK(!queue::pending(state).sweeping);
  CHECK(subscriptions().at(0).visible == 1500);
  add(pause_command(1, false));
  put(items(1));
  work_off();
  CHECK(!queue::pending(state).sweeping);
  CHECK(stats_of("near").visible == 1501);
  CHECK(std::ranges::is_sorted(list_of("near"), {}, [](const auto& m) { return std::pair(m.body.index, m.body.n); }));
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "without room to move a subscription's copies wait and inserts go on") {
  add(queue_subscription(1, "away", far));
  put_many(room_for_copies + 100);
  work_off();
  CHECK(!queue::pending(state).sweeping);
  CHECK(stats().visible == room_for_copies + 100);
  CHECK(stats_of(delivery(1)).visible == 100);
  CHECK(check() == "");
  have_left(256);
  CHECK(stats_of(delivery(1)).visible == 0);
  CHECK(stats_of(delivery(1)).moving == room_for_copies - 156);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscription's dead letter keeps its id and body through a redrive") {
  auto what = url_subscription(1);
  what.options->dead_letter = "failed";
  what.options->max_attempts = 1;
  add(what);
  put(items(1));
  remove_all(ref.queue);
  queue::take attempt;
  attempt.hide = 1s;
  const auto copy = run_in<queue::take_reply>(delivery(1), attempt).items.at(0);
  pass(2s);
  tick();
  CHECK(list_of("failed").at(0).dead_letter.value().queue == delivery(1));
  const auto task = run_in<queue::task_reply>("failed", queue::redrive{}).task;
  pass(1s);
  run_in<queue::task_reply>("failed", queue::redrive_step{task.id, ~std::uint64_t{0}, {}});
  CHECK(list_of(delivery(1)).at(0).id == copy.id);
  CHECK(bodies.size() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a redrive leaves the dead letters of a deleted subscription where they are") {
  for (const std::uint64_t n : {1, 2}) {
    auto what = url_subscription(n);
    what.options->dead_letter = "failed";
    add(what);
  }
  put(items(1));
  pass(std::chrono::seconds(limits::default_ttl_s));
  tick();
  add(erase_command(1));
  const auto task = run_in<queue::task_reply>("failed", queue::redrive{}).task;
  pass(1s);
  const auto done = run_in<queue::task_reply>("failed", queue::redrive_step{task.id, ~std::uint64_t{0}, {}}).task;
  CHECK(done.state == queue::task_state::failed);
  CHECK(done.failed == 1);
  CHECK(list_of("failed").at(0).dead_letter.value().queue == delivery(1));
  CHECK(list_of(delivery(2)).size() == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "the counts of a subscription's shared bodies are loaded in one round") {
  add(url_subscription(1));
  put_many(200);
  queue::take all;
  all.action = queue::take_action::remove;
  all.limit = 200;
  CHECK(rounds_of_loading(*this, all) < 10);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "the targets of all subscriptions are loaded in one round") {
  for (std::uint64_t n = 0; n < 40; ++n) add(queue_subscription(n, "near " + std::to_string(n), here));
  CHECK(rounds_of_loading(*this, items(1)) < 8);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a full batch that announces its subscriptions is stored whole") {
  for (std::uint64_t n = 0; n < queue::subscriptions_per_queue_max; ++n)
    add(n % 2 == 0 ? url_subscription(n) : queue_subscription(n, "away " + std::to_string(n), far));
  auto what = items(limits::batch_entries_max, {}, 1s);
  what.copies = queue::subscriptions_per_queue_max;
  CHECK(put(what).items.back().problem == errc::ok);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "the ttl of a subscription's copy starts when its delay ends") {
  add(url_subscription(1));
  auto to_queue = queue_subscription(2, "near", here);
  to_queue.fallback.ttl = 1h;
  add(to_queue);
  to_queue.id = subscription_id(3);
  to_queue.options = queue::subscription_options{.queue = "away", .shard = far};
  add(to_queue);
  put(items(1, {}, 24h * 7));
  run({{{}, {}, queue::arrive{far, {}, leaving().items}}}); // this shard stands in for the other one
  pass(24h * 7);
  CHECK(list_of(delivery(1)).size() == 1);
  CHECK(list_of("near").at(0).expires == now + 1h);
  CHECK(list_of("away").at(0).expires == now + 1h);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "subscriptions that wait for room take turns and leave room for others") {
  add(queue_subscription(1, "away", far));
  put_many(room_for_copies + 1000);
  ref.queue = "two";
  add(queue_subscription(1, "away", far));
  put_many(100);
  for (int n = 0; n < 2; ++n) {
    have_left(256);
    work_off();
  }
  CHECK(stats_of(delivery(1)).visible == 0);
  CHECK(queue::pending(state).moving == room_for_copies);
  CHECK(check() == "");
}

TEST_CASE("large subscription commands are not joined beyond the size of an entry") {
  auto options = admission_options::standard();
  options.entry_work_max = 1'000'000;
  admission line(options);
  auto what = url_subscription(1);
  what.options->dialect_options.resize(queue::dialect_options_bytes_max);
  for (std::uint64_t n = 0; n < 100; ++n) {
    proposal one{{n}, {{"ann", "one"}, {}, what}, {}};
    REQUIRE(line.add(one).ok());
  }
  CHECK(line.take_entry().size() <= limits::entry_joined_bytes_max / queue::dialect_options_bytes_max);
  CHECK(queue::share_of({{}, {}, what}) == queue::subscriptions_per_queue_max);
}

} // namespace burrow::test
