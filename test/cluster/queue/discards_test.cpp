// Counts of discarded messages in the machine, and what a leader adds to them.
#include "cluster/queue/records/discards.hpp"
#include "cluster/replica/discard_reports.hpp"
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {
namespace {

using queue::discard_reason;

struct discards_fixture : subscriptions_fixture {
  discards_fixture() { run({{{}, {}, queue::set_version{queue::version_discards}}}); }

  void expire_messages(std::size_t count) {
    put(items(count, 1s));
    pass(2s);
    tick();
  }
  void keep_newest(std::uint64_t most) {
    queue::configure change;
    change.to.named = queue::bit_of(queue::setting::max_messages) | queue::bit_of(queue::setting::overflow);
    change.to.values.rules.max_messages = most;
    change.to.values.rules.overflow = queue::overflow_rule::drop_oldest;
    REQUIRE(run_one<queue::settings_reply>(change).problem == errc::ok);
  }
  std::uint64_t discarded(discard_reason reason) { return stats().discards.of(reason).count; }
  std::size_t queues_listed(bool include_discards) {
    queue::list_queues list{ref.tenant, {}, {}, 100, true};
    list.include_discards = include_discards;
    return ask<queue::queues_answer>(list).items.size();
  }
};

queue::discard_change expiry_in(const queue_ref& ref, bool expected = false) {
  queue::discard_change change{ref, {}};
  change.added.by_reason[0] = {1, {5}};
  if (!expected) change.added.unexpected = {1, {5}};
  return change;
}

} // namespace

TEST_CASE_FIXTURE(discards_fixture, "discards: an emptied queue keeps its counts for a week, and is not a queue") {
  put(items(3, 1s));
  pass(2s);
  CHECK(discarded(discard_reason::expired) == 3); // before an entry has processed them
  tick();
  CHECK(stats().discards.unexpected == queue::discard_tally{3, now});
  CHECK(queues_listed(false) == 0);
  CHECK(queues_listed(true) == 1);
  CHECK(ask<queue::tenants_answer>(queue::tenant_total{ref.tenant}).items.empty());

  pass(queue::discards_kept_for - 1h);
  expire_messages(1);
  pass(2h);
  tick();
  CHECK(discarded(discard_reason::expired) == 4);
  CHECK(check() == "");
  pass(queue::discards_kept_for);
  tick();
  CHECK(state.pairs.size() == 1); // the shard's record
  CHECK(queue::pending(state).earliest == no_instant);
}

TEST_CASE_FIXTURE(discards_fixture,
                  "discards: a purge and a repair keep the counts, and deleting the queue erases them") {
  expire_messages(2);
  put(items(5));
  take_away(1);
  run_one<queue::purge_reply>(queue::purge{});
  tick();
  CHECK(stats().discards.total().count == 2);
  rebuild();
  CHECK(stats().discards.total().count == 2);
  CHECK(check() == "");
  CHECK_FALSE(queue::fruitless({shard, {index + 1}, now}, {ref, {}, queue_deletion()}, state));
  run_one<queue::settings_reply>(queue_deletion());
  CHECK(state.pairs.size() == 1);
}

TEST_CASE_FIXTURE(discards_fixture, "discards: those of a queue that is set to drop are expected") {
  keep_newest(2);
  put(items(5, 10s));
  CHECK(discarded(discard_reason::dropped) == 3);
  CHECK(stats().next_expiry.empty());
  pass(2 * queue::discards_kept_for);
  tick();
  CHECK(discarded(discard_reason::expired) == 2);
  pass(2 * queue::discards_kept_for);
  tick();
  CHECK(stats().discards.total().count == 5); // it has settings
  CHECK(stats().discards.unexpected.count == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(discards_fixture, "discards: a batch that is refused as a whole has dropped nothing") {
  keep_newest(2);
  put(named({"a", "b"}));
  auto batch = named({"c", "b"});
  batch.atomic = true;
  batch.items[1].guard.if_none_match = true;
  REQUIRE(put(batch).problem != errc::ok);
  CHECK(last.discards.empty());
  CHECK(stats().discards.empty());
}

TEST_CASE_FIXTURE(discards_fixture, "discards: expiry in a source is expected until a worker uses it") {
  add(url_subscription(1));
  expire_messages(2);
  CHECK(stats().discards.unexpected.count == 0);
  put(items(1));
  take_away(1);
  expire_messages(1);
  CHECK(stats().discards.unexpected.count == 1);
  pass(8 * 24h);
  expire_messages(1);
  CHECK(discarded(discard_reason::expired) == 1); // it has no settings, so the earlier counts are forgotten
  CHECK(stats().discards.unexpected.count == 0);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(discards_fixture,
                  "discards: the backlog of a subscription counts if it expires, not if it is deleted") {
  auto expiring = url_subscription(1);
  expiring.ttl = 10s;
  add(expiring);
  add(url_subscription(2));
  put(items(3));
  add(erase_command(2));
  CHECK(stats().discards.empty());
  pass(11s);
  tick();
  CHECK(discarded(discard_reason::subscription_expired) == 3);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "discards: an expiring subscription dead-letters its backlog") {
  std::uint16_t version = queue::version_discards;
  shard_id target = here;
  std::size_t count = 2500;
  SUBCASE("in several entries") {}
  SUBCASE("not before the upgrade is finalized") { version = queue::version_subscriptions; }
  SUBCASE("when another shard has room") {
    target = far;
    count = limits::moves_open_max + 100;
  }
  run({{{}, {}, queue::set_version{version}}});
  auto expiring = url_subscription(1);
  expiring.options = queue::subscription_options{.url = "receiver", .dead_letter = "dead", .shard = target};
  expiring.ttl = 10s;
  add(expiring);
  put_many(count - 1);
  put(items(1, {}, 600s));
  queue::take attempt;
  attempt.hide = 60s;
  REQUIRE(run_in<queue::take_reply>(delivery(1), attempt).items.size() == 1);
  std::size_t moved = 0;
  for (int round = 0; round < 10 && moved < count; ++round) {
    pass(11s);
    for (int entry = 0; entry < 10; ++entry) tick();
    CHECK(check() == "");
    if (target == here) continue;
    CHECK((round > 0 || subscriptions().size() == 1));
    for (std::size_t open = leaving().items.size(); open > 0; open = leaving().items.size()) {
      have_left(open);
      moved += open;
    }
  }
  if (target == here) moved = stats_of("dead").visible;
  CHECK(moved == (version == queue::version_discards ? count : 0));
  CHECK(subscriptions().empty());
  CHECK(stats().discards.of(discard_reason::subscription_expired).count == 0);
}

TEST_CASE_FIXTURE(discards_fixture, "discards: giving a message up counts once") {
  put(named({"a", "b"}));
  run_one<queue::targets_reply>(queue::remove{{{"a", {}}}});
  for (int i = 0; i < 2; ++i) run_one<queue::targets_reply>(queue::remove{{{"b", {}}}, true});
  CHECK(discarded(discard_reason::given_up) == 1);
  CHECK(stats().discards.total().count == 1);
}

TEST_CASE_FIXTURE(discards_fixture, "discards: the warning starts at 80 % of the oldest message's ttl") {
  put(items(1, 100s));
  pass(79s);
  CHECK_FALSE(stats().next_expiry.warns(now));
  pass(1s);
  CHECK(stats().next_expiry.warns(now));
  take_away(1);
  put(items(1, 0s));
  CHECK(stats().next_expiry.empty());
}

TEST_CASE_FIXTURE(discards_fixture, "discards: an account has a limited number of records without a queue") {
  const std::string tenant = queue::key::tenant(ref.tenant);
  state.pairs[tenant] = encode(queue::tenant_record{.discarding_queues = queue::discarding_queues_max});
  expire_messages(1);
  CHECK(last.discards.size() == 1); // for the log
  CHECK(queues_listed(true) == 0);
  keep_newest(1);
  put(items(2));
  CHECK(discarded(discard_reason::dropped) == 1);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "discards: version 5 reports them, and stores nothing") {
  put(items(3, 1s));
  pass(2s);
  tick();
  REQUIRE(last.discards.size() == 1);
  CHECK(last.discards[0].added.total().count == 3);
  CHECK(state.pairs.size() == 1);
}

TEST_CASE_FIXTURE(moves_fixture, "discards: a deletion erases expiries that no entry has processed") {
  run({{{}, {}, queue::set_version{queue::version_discards}}});
  put(items(3, 1s));
  pass(2s);
  const auto deletion = queue_deletion();
  CHECK_FALSE(queue::fruitless({shard, {index + 1}, now}, {ref, {}, deletion}, state));
  run_one<queue::settings_reply>(deletion);
  REQUIRE(last.discards.size() == 1);
  CHECK(last.discards[0].queue_deleted);
  run_one<queue::purge_reply>(queue::purge{});
  CHECK(last.discards.empty());
}

TEST_CASE("discards: the log names a limited number of queues in a window, and loses no count") {
  discard_log log;
  std::vector<queue::messages_discarded> lines;
  for (int round = 0; round < 3; ++round)
    for (int i = 0; i < 100; ++i)
      if (auto line = log.add(5s, expiry_in({"ann", std::to_string(i)}, i < 50))) lines.push_back(*line);
  REQUIRE(lines.size() == discard_log::named_queues_max);
  CHECK(lines.back().counts.unexpected.count == 1);
  CHECK(log.window_end() == 5s + discard_log::window);
  std::ranges::move(log.end_window(), std::back_inserter(lines));
  CHECK(lines.size() == 2 * discard_log::named_queues_max + 1);
  queue::discard_counts sum;
  for (const auto& line : lines) sum += line.counts;
  CHECK(sum.total().count == 300);
  CHECK_FALSE(log.window_end());
}

} // namespace burrow::test
