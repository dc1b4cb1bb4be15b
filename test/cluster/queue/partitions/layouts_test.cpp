// The revision check, copies, and what a partitioned queue refuses.
#include "cluster/queue/types/compat/settings_guard.hpp"
#include "test/cluster/queue/partitions/partitions_fixture.hpp"

namespace burrow::queue {
namespace {

using namespace std::chrono_literals;
using test::growth_to;
using test::machine_fixture;
using test::mismatch_in;
using test::partitions_fixture;
using test::rule_change;

take claim_of(std::uint32_t limit) {
  take what;
  what.limit = limit;
  what.hide = 60s;
  return what;
}

TEST_CASE("partitions: a key goes to the same partition in every release") {
  CHECK(partition_of("", 64) == 63);
  CHECK(partition_of("customer-17", 6) == 0);
  CHECK(partition_of("customer-17", 64) == 38);
  CHECK(partition_of("a longer name, with \xC3\xA4 in it", 7) == 1);
  CHECK(partition_of("customer-17", 1) == 0);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: growth appends unused shards, and the number never falls") {
  CHECK(change_all(growth_to(2)).shards == std::vector<shard_id>{{1}, {2}});
  auto more = growth_to(3);
  more.new_shards = {{2}, {4}, {3}};
  const auto grown = change_all(more);
  CHECK(grown.shards == std::vector<shard_id>{{1}, {2}, {4}});
  CHECK(stored(4).layout == grown);
  CHECK(stored(4).revision == stored(1).revision);
  CHECK(summary(4).partition == 2);
  CHECK(summary(4).partitions == 3);

  configure forget, unset = growth_to(1);
  forget.action = configure_action::forget;
  unset.to.values.rules.partitions.reset();
  for (const auto& refused : {growth_to(2), growth_to(1), growth_to(5), unset, forget})
    CHECK(change_home(refused).problem == errc::invalid_settings);
  CHECK(routed<settings_reply>(2, growth_to(4)).problem == errc::invalid_settings);
  CHECK(stored(1).layout == grown);
  CHECK(change_all(configure{}).shards == grown.shards);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: one partition is stored as no setting and no layout") {
  const auto reply = change_home(growth_to(1));
  CHECK(reply.problem == errc::ok);
  CHECK(reply.value == settings{});
  CHECK(reply.layout == layout{});
  CHECK_FALSE(total(1).wide);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: a request with another revision does nothing") {
  const auto first = change_all(growth_to(2));
  const auto second = change_home(growth_to(3)).layout;
  const auto one = machine_fixture::items(1);
  CHECK(std::get<layout_mismatch>(send(1, 0, one)) == layout_mismatch{errc::moved, second});
  CHECK(on(1).last.changes.changes.empty());
  CHECK(mismatch_in(send(1, first.revision, one)) == errc::moved);
  CHECK(std::get<layout_mismatch>(send(2, second.revision, one)) == layout_mismatch{errc::behind, first});
  CHECK(std::get<layout_mismatch>(send(3, second.revision, one)) == layout_mismatch{errc::behind, {}});
  for (const action& what : {action{claim_of(1)}, action{purge{}}, action{redrive{}}, action{configure{}},
                             action{remove{{{"x", {}}}}}, action{change{{{"x", {}}}, {}, {}}}})
    CHECK(mismatch_in(send(1, first.revision, what)) == errc::moved);
  CHECK(mismatch_in(read(1, 0, look{})) == errc::moved);
  CHECK(mismatch_in(read(1, first.revision, list_messages{})) == errc::moved);
  CHECK(mismatch_in(read(2, second.revision, get_message{"x"})) == errc::behind);
  CHECK(mismatch_in(read(1, second.revision, queue_stats{})) == errc::ok);
  CHECK(mismatch_in(send(1, any_revision, purge{})) == errc::ok);
  const auto unlogged = fruitless({{1}, {100}, on(1).now}, {ref, {}, claim_of(1)}, on(1).state);
  CHECK(mismatch_in(unlogged.value()) == errc::moved);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: a retry gets its first reply, but never an earlier mismatch") {
  const auto home = change_home(growth_to(2));
  const auto one = machine_fixture::items(1);
  CHECK(mismatch_in(send(2, home.revision, one, {7, 1, 0, false})) == errc::behind);
  REQUIRE(copy_to(2, home) == errc::ok);
  const auto first = std::get<insert_reply>(send(2, home.revision, one, {7, 1, 0, true}));
  CHECK(first.items[0].id.shard() == shard_id{2});
  change_all(growth_to(3));
  CHECK(std::get<insert_reply>(send(2, home.revision, one, {7, 1, 0, true})).items == first.items);
  CHECK(summary(2).visible == 1);

  const auto revision = stored(1).revision;
  const auto grown = std::get<settings_reply>(send(1, revision, growth_to(4), {7, 2, 0, false}));
  CHECK(std::get<settings_reply>(send(1, revision, growth_to(4), {7, 2, 0, true})).layout == grown.layout);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: a receipt is good under any revision") {
  change_all(growth_to(2));
  routed<insert_reply>(2, machine_fixture::items(2));
  const auto held = routed<take_reply>(2, claim_of(2)).items;
  change_all(growth_to(3));
  target by_receipt{held[0].shown_id(), {}};
  by_receipt.guard.receipt = held[0].claim;
  by_receipt.guard.receipt_place = held[0].place;
  CHECK(mismatch_in(send(2, 0, remove{{by_receipt, {held[1].shown_id(), {}}}})) == errc::moved);
  CHECK(std::get<targets_reply>(send(2, 0, remove{{by_receipt}})).items[0].problem == errc::ok);
  CHECK(std::get<done_reply>(send(2, 0, unclaim{held[1].claim, {held[1].place}})).changed);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: a late copy has no effect, and a home accepts a later one") {
  auto labelled = growth_to(2);
  labelled.to.values.labels["team"] = "blue";
  const auto first = change_home(labelled);
  const auto older_state = on(1).state.pairs;
  const auto older_index = on(1).index;
  on(1).index += 100;
  const auto second = change_home(rule_change(setting::max_messages, &queue_rules::max_messages, 9));
  CHECK(copy_to(2, second) == errc::ok);
  CHECK(copy_to(2, first) == errc::ok);
  CHECK(stored(2).value == second.value);
  CHECK(stored(2).layout == second.layout);
  CHECK(copy_to(3, second) == errc::invalid_settings);

  on(1).state.pairs = older_state;
  on(1).index = older_index;
  CHECK(copy_to(1, second) == errc::ok);
  CHECK(change_all(growth_to(3)).revision > second.revision);
  CHECK(stored(2).layout == stored(1).layout);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: the guards and the retention of SQS hold on a copy") {
  const auto first = change_all(growth_to(2)).revision;
  auto guarded = machine_fixture::items(1);
  guarded.fallback.ttl = 1h;
  guarded.request_hash = settings_guard(first);
  CHECK(routed<insert_reply>(2, guarded).problem == errc::ok);

  auto retention = rule_change(setting::default_ttl, &queue_rules::default_ttl_s, 60);
  retention.applies_retention = true;
  retention.fallback.ttl = 1h;
  REQUIRE(change_home(retention).problem == errc::ok);
  change_all(growth_to(2)); // the copy skips the revision that changed the retention
  const auto listed = std::get<messages_answer>(read(2, any_revision, list_messages{}));
  CHECK(listed.items.at(0).expires == on(2).now + 60s);
  CHECK(routed<insert_reply>(2, guarded).problem == errc::queue_not_found);
  guarded.request_hash = incarnation_guard(first);
  CHECK(routed<insert_reply>(2, guarded).problem == errc::ok);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: keys are spread only while nothing depends on their place") {
  auto keyed_insert = machine_fixture::items(1);
  keyed_insert.idempotency_key = "k";
  keyed_insert.bounds.window = 10s;
  routed<insert_reply>(1, keyed_insert);
  CHECK(change_all(growth_to(2)).keyed == 1);
  routed<purge_reply>(1, purge{});
  CHECK_FALSE(stored(1).blank);
  CHECK(change_all(growth_to(2)).keyed == 1);
  on(1).pass(1min);
  on(1).tick();
  CHECK(stored(1).blank);
  CHECK(change_all(rule_change(setting::max_body, &queue_rules::max_body, 100)).keyed == 1);
  CHECK(change_all(growth_to(2)).keyed == 2);

  auto checked = growth_to(3);
  checked.others_blank = true;
  CHECK(change_all(checked).keyed == 2);
  change_all(rule_change(setting::pause_insert, &queue_rules::pause_insert, true));
  CHECK(change_all(growth_to(3)).keyed == 2);
  CHECK(change_all(checked).keyed == 3);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: each has its share of the queue's limits") {
  change_all(growth_to(3));
  SUBCASE("messages") { change_all(rule_change(setting::max_messages, &queue_rules::max_messages, 7)); }
  SUBCASE("bytes") { change_all(rule_change(setting::max_bytes, &queue_rules::max_bytes, 88)); }
  CHECK(routed<insert_reply>(2, machine_fixture::items(4)).items[3].problem == errc::queue_full);
  CHECK(summary(2).visible == 3);
  change_all(rule_change(setting::overflow, &queue_rules::overflow, overflow_rule::drop_oldest));
  CHECK(routed<insert_reply>(2, machine_fixture::items(1)).dropped == 1);
  change_all(rule_change(setting::max_claimed, &queue_rules::max_claimed, 4));
  CHECK(routed<take_reply>(2, claim_of(10)).count == 2);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: settings that need one order are refused, either way round") {
  configure ordered;
  SUBCASE("priorities") { ordered = rule_change(setting::priorities, &queue_rules::priorities, 2); }
  SUBCASE("lifo") { ordered = rule_change(setting::order, &queue_rules::lifo, true); }
  SUBCASE("deduplication over all groups") {
    ref.queue = "one.fifo";
    ordered = rule_change(setting::groups, &queue_rules::groups, group_mode::fifo);
  }
  REQUIRE(change_home(ordered).problem == errc::ok);
  CHECK(change_home(growth_to(2)).problem == errc::invalid_settings);
  change_home(configure{});
  change_all(growth_to(2));
  CHECK(change_home(ordered).problem == errc::invalid_settings);
  ordered.to.values.labels["sqs.DeduplicationScope"] = "messageGroup";
  CHECK((change_home(ordered).problem == errc::ok) == ref.queue.ends_with(".fifo"));
}

TEST_CASE("partitions: the scope of deduplication follows from the stored settings") {
  settings stored;
  CHECK(deduplication_scope_of("one.fifo", stored) == deduplication_scope::none);
  stored.rules.groups = group_mode::fifo;
  CHECK(deduplication_scope_of("one", stored) == deduplication_scope::none);
  CHECK(deduplication_scope_of("one.fifo", stored) == deduplication_scope::queue);
  for (auto* const values : {&stored.labels, &stored.properties}) {
    (*values)["sqs.DeduplicationScope"] = "queue";
    CHECK(deduplication_scope_of("one.fifo", stored) == deduplication_scope::queue);
    (*values)["sqs.DeduplicationScope"] = "messageGroup";
    CHECK(deduplication_scope_of("one.fifo", stored) == deduplication_scope::group);
    values->clear();
  }
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: subscriptions are refused, either way round") {
  on(1).add(test::url_subscription(1));
  CHECK(change_home(growth_to(2)).problem == errc::invalid_settings);
  CHECK(on(1).run_in<settings_reply>(on(1).delivery(1), growth_to(2)).problem == errc::invalid_settings);
  on(1).add(test::erase_command(1));
  change_all(growth_to(2));
  CHECK(on(1).submit(test::url_subscription(2)).problem == errc::partitioned);
  change_all(test::queue_deletion());
  on(1).add(test::url_subscription(2));
  CHECK(on(1).check() == "");
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: a look tells whether a claim's key is remembered") {
  const auto revision = change_all(growth_to(2)).revision;
  routed<insert_reply>(2, machine_fixture::items(2));
  auto with_key = claim_of(1);
  with_key.idempotency_key = "k";
  with_key.bounds.window = 1min;
  routed<take_reply>(2, with_key);
  CHECK(std::get<look_answer>(read(2, revision, look{false, "k"})).remembered);
  CHECK_FALSE(std::get<look_answer>(read(2, revision, look{false, "other"})).remembered);
}

TEST_CASE_FIXTURE(partitions_fixture, "partitions: no layout changes while a backup holds the shard") {
  const auto first = change_home(growth_to(2));
  for (auto& machine : machines) machine.run({{{}, {}, hold_arrivals{10s}}});
  CHECK(change_home(growth_to(3)).problem == errc::busy);
  CHECK(change_home(test::queue_deletion()).problem == errc::busy);
  CHECK(copy_to(2, first) == errc::busy);
  on(2).pass(10s);
  CHECK(copy_to(2, first) == errc::ok);
  CHECK(decode_shard(on(2).state.pairs.at(key::shard())).value().quiet_since == log_index{});
}

TEST_CASE_FIXTURE(machine_fixture, "partitions: they need version 5") {
  shard = {1};
  run({{{}, {}, set_version{version_partitions - 1}}});
  CHECK(run_one<settings_reply>(growth_to(2)).problem == errc::busy);
}

TEST_CASE("partitions: a stored layout is read back as it was, and a damaged one is refused") {
  queue_record record;
  record.partition = {{{{5}, {9}, {700}}, 2, 77, false, 3, 70, 1h}, 2};
  const auto bytes = encode(record);
  CHECK(decode_queue(bytes) == record);
  for (std::size_t cut = 1; cut < 20; ++cut) CHECK_FALSE(decode_queue(bytes.substr(0, bytes.size() - cut)));
  auto twice = record, beyond = record, over_keyed = record;
  twice.partition.layout.shards[2] = {5};
  beyond.partition.index = 3;
  over_keyed.partition.layout.keyed = 4;
  for (const auto& wrong : {twice, beyond, over_keyed}) CHECK_FALSE(decode_queue(encode(wrong)));
}

} // namespace
} // namespace burrow::queue
