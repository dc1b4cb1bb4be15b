// Creating, changing, listing and deleting subscriptions, and what a repair keeps of them.
#include "cluster/queue/records/subscription_records.hpp"
#include "test/cluster/queue/subscriptions/subscriptions_fixture.hpp"

namespace burrow::test {

TEST_CASE_FIXTURE(subscriptions_fixture, "a queue has one subscription per target") {
  add(url_subscription(1));
  CHECK(changes_reported() == 1);
  auto again = url_subscription(1);
  again.id = subscription_id(2);
  CHECK(queue::fruitless({shard, {index + 1}, now}, {ref, {}, again}, state).has_value());
  const auto reply = submit(again);
  CHECK(reply.problem == errc::subscription_exists);
  CHECK(reply.item.value().record.id == subscription_id(1));
  add(url_subscription(2));
  again.action = queue::subscribe_action::change;
  CHECK(submit(again).problem == errc::subscription_exists);
  CHECK(changes_reported() == 0);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscription with a bad source or target is refused") {
  add(url_subscription(1));
  CHECK(submit(queue_subscription(2, ref.queue, here)).problem == errc::invalid_parameter);
  CHECK(submit(queue_subscription(2, delivery(1), here)).problem == errc::invalid_parameter);
  CHECK(submit({.id = subscription_id(2)}).problem == errc::invalid_parameter);
  CHECK(submit({.id = "short", .options = url_subscription(2).options}).problem == errc::invalid_parameter);
  CHECK(run_in<queue::subscription_reply>(delivery(1), url_subscription(2)).problem == errc::invalid_parameter);
  const std::string longest(queue::subscribed_name_bytes_max, 'q');
  CHECK(run_in<queue::subscription_reply>(longest, url_subscription(2)).problem == errc::ok);
  CHECK(run_in<queue::subscription_reply>(longest + 'q', url_subscription(2)).problem == errc::invalid_name);
  run_in<queue::insert_reply>(delivery(3), items(1));
  CHECK(submit(url_subscription(3)).problem == errc::already_exists);
  auto other_kind = queue_subscription(1, "near", here);
  other_kind.action = queue::subscribe_action::change;
  CHECK(submit(other_kind).problem == errc::invalid_parameter);
  CHECK(submit(pause_command(9, true)).problem == errc::subscription_not_found);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "subscriptions are limited per queue and per account") {
  auto limited = url_subscription(100);
  limited.fallback.tenant_queues_max = 1;
  CHECK(submit(limited).problem == errc::quota_exceeded);
  for (std::uint64_t n = 0; n < queue::subscriptions_per_queue_max; ++n) add(url_subscription(n));
  CHECK(submit(url_subscription(100)).problem == errc::too_many_subscriptions);
  limited = url_subscription(100);
  limited.subscriptions_max = queue::subscriptions_per_queue_max;
  CHECK(run_in<queue::subscription_reply>("two", limited).problem == errc::quota_exceeded);
  add(erase_command(0));
  CHECK(run_in<queue::subscription_reply>("two", limited).problem == errc::ok);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscription keeps its previous secret after a rotation") {
  auto what = url_subscription(1);
  what.secret = "first";
  add(what);
  const queue::subscribe rotate{
      .action = queue::subscribe_action::change, .id = what.id, .secret = "second", .secret_overlap = 24h};
  add(rotate);
  add(rotate);
  const auto record = subscriptions().at(0).record;
  CHECK(record.secret == "second");
  CHECK(record.previous_secret == "first");
  CHECK(record.previous_secret_expires == now + 24h);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscription's last attempt does not count as a change") {
  add(url_subscription(1));
  const auto revision = subscriptions().at(0).revision;
  add({.action = queue::subscribe_action::change,
       .id = subscription_id(1),
       .attempt = queue::delivery_attempt{.status = 503, .error = "busy"}});
  CHECK(changes_reported() == 0);
  CHECK(subscriptions().at(0).record.last_attempt == queue::delivery_attempt{now, 503, "busy"});
  auto guarded = pause_command(1, true);
  guarded.if_revision = revision;
  CHECK(submit(guarded).item.value().paused);
  CHECK(changes_reported() == 1);
  CHECK(submit(guarded).problem == errc::etag_mismatch);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "an expired subscription goes with its backlog") {
  for (std::uint64_t n = 1; n <= 2; ++n) {
    auto what = url_subscription(n);
    what.ttl = 10s;
    add(what);
  }
  put(items(1, {}, 11s));
  add({.action = queue::subscribe_action::change, .id = subscription_id(2), .ttl = 1min});
  CHECK(queue::pending(state).earliest == now + 10s);
  pass(12s);
  CHECK(subscriptions().size() == 1);
  put(items(1));
  CHECK(changes_reported() == 1);
  CHECK(list_of(delivery(1)).empty());
  CHECK(list_of(delivery(2)).size() == 2);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a purge keeps subscriptions and deleting a queue removes them") {
  const auto before = state.pairs.size();
  add(url_subscription(1));
  add(url_subscription(2));
  put(items(3));
  run_one<queue::purge_reply>(queue::purge{});
  CHECK(subscriptions().at(1).visible == 3);
  run_in<queue::settings_reply>(delivery(1), queue_deletion());
  CHECK(subscriptions().size() == 1);
  CHECK(!queue::fruitless({shard, {index + 1}, now}, {ref, {}, queue_deletion()}, state));
  run_one<queue::settings_reply>(queue_deletion());
  CHECK(changes_reported() == 1);
  work_off();
  CHECK(state.pairs.size() == before);
  CHECK(bodies.empty());
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a subscription's delivery queue accepts only some settings") {
  add(url_subscription(1));
  queue::configure what;
  what.to.named = queue::bit_of(queue::setting::pause_take);
  what.to.values.rules.pause_take = true;
  CHECK(run_in<queue::settings_reply>(delivery(1), what).problem == errc::invalid_settings);
  what.action = queue::configure_action::forget;
  CHECK(run_in<queue::settings_reply>(delivery(1), what).problem == errc::invalid_settings);
  what.action = queue::configure_action::merge;
  CHECK(run_in<queue::settings_reply>(delivery(1), what).problem == errc::ok);
  CHECK(changes_reported() == 1);
  CHECK(subscriptions().at(0).paused);
  what.to.named |= queue::bit_of(queue::setting::dead_letter);
  CHECK(run_in<queue::settings_reply>(delivery(1), what).problem == errc::invalid_settings);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "lists know the delivery queue of a subscription by its record") {
  add(url_subscription(1));
  run_in<queue::insert_reply>(delivery(2), items(1));
  queue::list_queues all{ref.tenant, {}, {}, 10, true};
  const auto listed = ask<queue::queues_answer>(all).items;
  REQUIRE(listed.size() == 3);
  CHECK(listed[0].subscriptions == 1);
  CHECK(listed[1].is_delivery_queue);
  CHECK(!listed[2].is_delivery_queue);
  all.skips_delivery_queues = true;
  CHECK(ask<queue::queues_answer>(all).items.size() == 2);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "the subscriptions of a shard are listed in pages") {
  for (const auto* const name : {"a", "b"})
    for (std::uint64_t n = 0; n < 40; ++n) run_in<queue::subscription_reply>(name, url_subscription(n));
  const auto first = ask<queue::subscriptions_answer>(queue::list_shard_subscriptions{});
  REQUIRE(first.items.size() == 64);
  CHECK(first.more);
  const auto rest = ask<queue::subscriptions_answer>(
      queue::list_shard_subscriptions{first.items.back().source, first.items.back().record.id});
  CHECK(rest.items.size() == 16);
  CHECK(!rest.more);
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a retried subscription command gets its first reply") {
  const auto attempt = [&](std::uint64_t number, bool again, const queue::subscribe& what) {
    return std::get<queue::subscription_reply>(run({{ref, {7, number, 1, again}, what}}).replies[0]);
  };
  const auto first = attempt(1, false, url_subscription(1));
  CHECK(attempt(1, true, url_subscription(1)).item == first.item);
  CHECK(attempt(2, false, erase_command(1)).problem == errc::ok);
  CHECK(attempt(2, true, erase_command(1)).problem == errc::ok);
  CHECK(attempt(1, true, url_subscription(1)).item.value().record.id == subscription_id(1));
  CHECK(subscriptions().empty());
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(subscriptions_fixture, "a repair counts shared bodies again and repairs a subscription") {
  add(url_subscription(1));
  add(url_subscription(2));
  put(items(2));
  state.pairs.erase(queue::key::subscription(ref, subscription_id(1)));
  state.pairs.erase(queue::key::queue({ref.tenant, delivery(2)}));
  state.pairs.erase(queue::key::shared_body(list().items.at(0).body));
  rebuild();
  CHECK(check() == "");
  REQUIRE(subscriptions().size() == 1);
  CHECK(subscriptions()[0].paused);
  CHECK(remove_all(delivery(1)) == 2);
}

TEST_CASE("the record of a subscription decodes only from its own bytes") {
  queue::stored_subscription x{.source = {"ann", "one"}, .number = 7, .fallback_ttl_s = 60};
  x.record = {subscription_id(1), url_subscription(1).options.value(), {5}, 2s, {9}, true, "new", "old", {8}, {}};
  x.record.last_attempt = queue::delivery_attempt{{6}, 410, "gone"};
  x.record.options.headers = {{"b", "1"}, {"a", "2"}};
  x.record.options.post_data = "";
  x.record.options.retry = queue::retry_policy{.backoff = queue::backoff_function::geometric};
  const auto key = queue::key::subscription(x.source, x.record.id), bytes = encode(x);
  CHECK(queue::decode_subscription(key, bytes) == x);
  for (std::size_t n = 0; n < bytes.size(); ++n) {
    CHECK(!queue::decode_subscription(key, bytes.substr(0, n)));
    auto damaged = bytes;
    damaged[n] = static_cast<char>(~damaged[n]);
    CHECK(queue::decode_subscription(key, damaged) != x);
  }
  for (std::size_t n = 0; n < key.size(); ++n) CHECK(!queue::decode_subscription(key.substr(0, n), bytes));
}

} // namespace burrow::test
