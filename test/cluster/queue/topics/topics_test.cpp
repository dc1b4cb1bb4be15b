#include "cluster/codec/log_codec.hpp"
#include "cluster/replica/admission/audience.hpp"
#include "test/cluster/queue/topics/topics_fixture.hpp"

namespace burrow::test {

TEST_CASE_FIXTURE(topics_fixture, "topics: only the recipients get a copy, and the topic keeps nothing") {
  for (std::uint64_t n = 1; n <= 3; ++n) add(queue_subscription(n, "target" + std::to_string(n), topic_shard));
  const auto published = publish_to(0b101).items.at(0);
  CHECK(published.status == queue::insert_status::created);
  CHECK(list_of("target2").empty());
  const queue::message copy = list_of("target3").at(0);
  CHECK(copy.attributes.topic == queue::topic_origin{ref.queue, {1, 3}, published.id});
  CHECK(copy.id != published.id);
  CHECK(publish_to(0).items.at(0).place > published.place);
  CHECK(publish_to(0b010).problem == errc::ok);
  CHECK(stats().topic == queue::topic_counts{.published = 3, .filtered = 6});
  CHECK(stats().visible + stats().bytes == 0);
  CHECK(bodies.size() == 2);
  CHECK(check() == "");
  for (const char* name : {"target1", "target2", "target3"}) CHECK(remove_all(name) == 1);
  CHECK(bodies.empty());
}

TEST_CASE_FIXTURE(topics_fixture, "topics: the log names only the subscriptions that get a copy") {
  run({{{}, {}, queue::set_version{queue::version_0_10}}});
  for (std::uint64_t n = 1; n <= 5; ++n) add(queue_subscription(n, "target" + std::to_string(n), topic_shard));
  queue::insert command = addressed(items(2), 0b10010);
  command.items.at(1).recipients = 0b11000;
  queue::insert concurrent = command;
  concurrent.audience.value().read_during_request = true;
  shorten_audience(concurrent);
  CHECK(concurrent.audience.value().subscriptions.size() == 5);
  shorten_audience(command);
  CHECK(command.audience.value().subscriptions.size() == 3);
  REQUIRE(put(command).problem == errc::ok);
  std::vector<std::size_t> copies;
  for (int n = 1; n <= 5; ++n) copies.push_back(list_of("target" + std::to_string(n)).size());
  CHECK(copies == std::vector<std::size_t>{0, 1, 0, 1, 2});
  CHECK(stats().topic == queue::topic_counts{.published = 2, .filtered = 6});
}

TEST_CASE_FIXTURE(topics_fixture, "topics: every change of a subscription invalidates chosen recipients") {
  add(url_subscription(1));
  const auto stale = addressed(items(1), 1);
  auto change = pause_command(1, false);
  SUBCASE("a creation") { add(url_subscription(2)); }
  SUBCASE("a deletion") { add(erase_command(1)); }
  SUBCASE("the deletion of its queue") { run_in<queue::settings_reply>(delivery(1), queue_deletion()); }
  SUBCASE("a filter") {
    change.options = url_subscription(1).options;
    change.options->topic.filter = "{}";
    add(change);
  }
  SUBCASE("a confirmation") {
    change.confirmed = true;
    add(change);
  }
  SUBCASE("the end of the topic") { run_one<queue::settings_reply>(topic_setting(false)); }
  CHECK(put(stale).problem == errc::topic_changed);
  CHECK(bodies.empty());
}

TEST_CASE_FIXTURE(topics_fixture, "topics: recipients are required, and a reported attempt is no change") {
  add(url_subscription(1));
  CHECK(put(items(1)).problem == errc::topic_changed);
  auto command = addressed(items(1), 1);
  add({.action = queue::subscribe_action::change, .id = subscription_id(1), .attempt = queue::delivery_attempt{}});
  CHECK(put(command).problem == errc::ok);
  command.skips_copies = true;
  CHECK(put(command).problem == errc::is_topic);
}

TEST_CASE_FIXTURE(topics_fixture, "topics: a duplicate gets the first id, and no copy") {
  add(queue_subscription(1, "target", topic_shard));
  auto command = addressed(items(1), 1);
  command.items[0].once = queue::once_in::queue;
  command.items[0].attributes.producer = "order-1";
  command.bounds.window = 300s;
  const auto first = put(command).items.at(0);
  pass(299s);
  const auto second = put(command).items.at(0);
  CHECK(second.status == queue::insert_status::duplicate);
  CHECK(second.id == first.id);
  CHECK(list_of("target").size() == 1);
  pass(2s);
  CHECK(put(command).items.at(0).status == queue::insert_status::created);
}

TEST_CASE_FIXTURE(topics_fixture, "topics: only copies count as stored bytes, and a refused batch leaves none") {
  add(url_subscription(1));
  add(url_subscription(2));
  auto command = addressed(items(2), 0b11);
  for (auto& item : command.items) item.body_size = 1000;
  command.fallback.tenant_bytes_max = 3000;
  command.atomic = true;
  CHECK(put(command).problem == errc::batch_rejected);
  CHECK(stats().topic == queue::topic_counts{});
  CHECK(bodies.empty());
  command.items[1].recipients = 0b01;
  CHECK(put(command).problem == errc::ok);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(topics_fixture, "topics: a copy is enveloped only if both the publish and the subscription ask") {
  auto wrapped = sns_subscription(1, "wrapped", topic_shard);
  wrapped.options->topic.enveloped = true;
  add(wrapped);
  add(sns_subscription(2, "raw", other_shard));
  create_queue("wrapped", topic_shard);
  create_queue("raw", other_shard);
  auto command = addressed(items(2), 0b11);
  command.items[0].attributes.topic = queue::topic_origin{.subject = "news"};
  command.items[0].attributes.topic->set(queue::topic_flag::enveloped);
  put(command);
  deliver();
  const auto is_enveloped = [](const queue::message& copy) {
    return copy.attributes.topic.value().has(queue::topic_flag::enveloped);
  };
  CHECK(is_enveloped(list_of("wrapped").at(0)));
  CHECK_FALSE(is_enveloped(list_of("wrapped").at(1)));
  CHECK_FALSE(is_enveloped(other.list_of("raw").at(0)));
  CHECK(other.list_of("raw").at(0).attributes.topic.value().subject == "news");

  command.audience.reset();
  CHECK(run_in<queue::insert_reply>("ordinary", command).problem == errc::not_a_topic);
}

TEST_CASE("topics: an SNS copy neither creates its queue nor waits for it") {
  for (const shard_id target : {topic_shard, other_shard}) {
    for (const shard_id dead : {topic_shard, other_shard}) {
      CAPTURE(target.value);
      CAPTURE(dead.value);
      topics_fixture shards;
      shards.add(sns_subscription(1, "lossy", target));
      shards.add(sns_subscription(2, "missing", target, "dead", dead));
      shards.publish_to(0b11);
      shards.deliver();
      CHECK(shards.stats().topic.value().dropped == 2);
      CHECK(shards.stats_of(shards.delivery(1)).discards.of(queue::discard_reason::given_up).count == 1);
      CHECK(shards.bodies.size() + shards.other.bodies.size() == 0);

      shards.create_queue("dead", dead);
      const auto published = shards.publish_to(0b10).items.at(0);
      shards.deliver();
      const queue::message letter = shards.on(dead).list_of("dead").at(0);
      CHECK(letter.dead_letter.value().reason == "queue_missing");
      CHECK(letter.attributes.topic.value().publish == published.id);
      CHECK(shards.subscriptions().at(1).health.since != no_instant);

      shards.create_queue("missing", target);
      shards.publish_to(0b10);
      shards.deliver();
      CHECK(shards.on(target).list_of("missing").size() == 1);
      CHECK(shards.subscriptions().at(1).health.since == no_instant);
      CHECK(shards.stats().topic.value().dropped == 2);
    }
  }
}

TEST_CASE_FIXTURE(topics_fixture, "topics: copies wait while their target is a topic") {
  shard_id where = topic_shard;
  SUBCASE("on the same shard") {}
  SUBCASE("on another shard") { where = other_shard; }
  add(queue_subscription(1, "target", where));
  on(where).run_in<queue::settings_reply>("target", topic_setting(true));
  publish_to(1);
  deliver();
  CHECK(on(where).list_of("target").empty());
  CHECK(subscriptions().at(0).visible == 1);
  on(where).run_in<queue::settings_reply>("target", topic_setting(false));
  pass(31s);
  deliver();
  CHECK(on(where).list_of("target").size() == 1);
}

TEST_CASE_FIXTURE(topics_fixture, "topics: a redrive into a topic fails, and keeps its messages") {
  shard_id where = topic_shard;
  SUBCASE("on the same shard") {}
  SUBCASE("on another shard") { where = other_shard; }
  run_one<queue::settings_reply>(topic_setting(false));
  put(items(1));
  const queue::message before = list_of(ref.queue).at(0);
  const auto task = redrive_to("target", where).task.id;
  on(where).run_in<queue::settings_reply>("target", topic_setting(true));
  pass(1s);
  run_one<queue::task_reply>(queue::redrive_step{task, ~std::uint64_t{0}, {}});
  deliver();
  CHECK(on(where).list_of("target").empty());
  CHECK(list_of(ref.queue) == std::vector{before});
  const auto ended = run_one<queue::task_reply>(queue::cancel_task{task}).task;
  CHECK(ended.state == queue::task_state::failed);
  CHECK(ended.moved == 0);
}

TEST_CASE_FIXTURE(topics_fixture, "topics: a schedule cannot skip overlaps, whichever comes first") {
  queue::change_schedule skipping{.run = {.name = "tick"}, .timing = {.every_s = 10}, .message = {.body = "body"}};
  skipping.skips_overlap = true;
  CHECK(run_one<queue::done_reply>(skipping).problem == errc::is_topic);
  run_one<queue::settings_reply>(topic_setting(false));
  CHECK(run_one<queue::done_reply>(skipping).problem == errc::ok);
  CHECK(run_one<queue::settings_reply>(topic_setting(true)).problem == errc::is_topic);
  skipping.skips_overlap = false;
  CHECK(run_one<queue::done_reply>(skipping).problem == errc::ok);
  CHECK(run_one<queue::settings_reply>(topic_setting(true)).problem == errc::ok);
}

TEST_CASE_FIXTURE(topics_fixture, "topics: what a topic or an ordinary queue refuses") {
  CHECK(claim(1, 30s).problem == errc::is_topic);
  CHECK(take_away(1).problem == errc::is_topic);
  CHECK(ask<queue::look_answer>(queue::look{}).maybe); // so that a long poll is refused and not held
  auto partitioned = topic_setting(true);
  partitioned.to.named |= queue::bit_of(queue::setting::partitions);
  partitioned.to.values.rules.partitions = 2;
  partitioned.new_shards = {other_shard};
  CHECK(run_one<queue::settings_reply>(partitioned).problem == errc::is_topic);

  auto filtered = url_subscription(1);
  filtered.options->topic.filter = R"({"a": [1]})";
  CHECK(run_in<queue::subscription_reply>("ordinary", filtered).problem == errc::not_a_topic);
  add(filtered);
  CHECK(run_one<queue::settings_reply>(topic_setting(false)).problem == errc::not_a_topic);
  CHECK(run_one<queue::settings_reply>(queue::configure{}).problem == errc::not_a_topic);
  publish_to(1);
  CHECK(run_one<queue::settings_reply>(queue_deletion()).problem == errc::ok);
  CHECK(subscriptions().empty());

  put(items(1));
  CHECK(run_one<queue::settings_reply>(topic_setting(true)).problem == errc::queue_not_empty);
  take_away(1);
  CHECK(run_one<queue::settings_reply>(topic_setting(true)).problem == errc::ok);
  CHECK(stats().topic == queue::topic_counts{});
}

TEST_CASE_FIXTURE(topics_fixture, "topics: from version 8 a deleted topic is created again over its messages") {
  run({{{}, {}, queue::set_version{queue::version_0_5}}});
  REQUIRE(run_one<queue::settings_reply>(queue_deletion()).problem == errc::ok);
  errc expected = errc::ok;
  SUBCASE("it was last a topic") {}
  SUBCASE("it was last a queue") {
    REQUIRE(run_one<queue::settings_reply>(queue::configure{}).problem == errc::ok);
    REQUIRE(run_one<queue::settings_reply>(queue_deletion()).problem == errc::ok);
    expected = errc::queue_not_empty;
  }
  put(items(1));
  CHECK(run_one<queue::settings_reply>(topic_setting(true)).problem == expected);
  CHECK(stats().visible == 1);
  CHECK(check() == "");
}

TEST_CASE_FIXTURE(topics_fixture, "topics: a repair keeps a topic, even if its record is lost") {
  add(sns_subscription(1, "target", other_shard, "dead", topic_shard));
  publish_to(1);
  const auto before = subscriptions().at(0).record;
  SUBCASE("intact") {}
  SUBCASE("lost") { state.pairs.erase(queue::key::queue(ref)); }
  rebuild();
  run({{{}, {}, queue::set_version{queue::version_topics}}});
  CHECK(stats().topic.has_value());
  CHECK(subscriptions().at(0).record == before);
  create_queue("target", other_shard);
  deliver();
  CHECK(other.list_of("target").size() == 1);
}

TEST_CASE_FIXTURE(topics_fixture, "topics: their commands pass through the log, and wait for the upgrade") {
  auto subscription = url_subscription(1);
  subscription.options->format = queue::delivery_format::sns;
  subscription.options->topic = {"{}", queue::filter_scope::body, true, other_shard};
  subscription.options->retry = queue::retry_policy{.backoff_retries = 0};
  add(subscription);
  CHECK(subscriptions().at(0).record.options == subscription.options);
  auto insert = addressed(items(1), 1);
  insert.items[0].attributes.topic = queue::topic_origin{"name", {1, 2}, {3, 4}, "subject", queue::topic_flags_all};
  const std::vector<raft::body_part> parts{{{}, insert.items[0].body_size, {}}};
  for (const queue::action& action : std::vector<queue::action>{subscription, insert, topic_setting(true)}) {
    const queue::entry_command entry{{{ref, {}, action}}};
    const auto decoded = codec::decode_command(codec::encode_command({now, entry}), parts);
    REQUIRE(decoded.ok());
    CHECK(decoded->what == entry);
  }
  insert.audience->subscriptions.push_back({0, 1});
  CHECK_FALSE(codec::check_limits({ref, {}, insert}).ok());
}

} // namespace burrow::test
