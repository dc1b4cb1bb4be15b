// test/golden/format-N-queue-v6-topics: what version 6 logs and stores for topics.
// BURROW_GOLDEN_TOPICS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

replica_options golden_topics_shard() {
  replica_options options{shard_id{1}, node_id{77}, false, nullptr};
  options.version_known = 6;
  return options;
}
std::string golden_topics() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-topics";
}

/// A URL, a missing queue with a dead-letter queue, a missing one without, and one that gets nothing.
std::vector<queue::subscription_options> golden_topic_options() {
  constexpr auto sns = queue::delivery_format::sns;
  return {{.url = "receiver",
           .format = sns,
           .retry = queue::retry_policy{.backoff_retries = 7},
           .topic = {R"({"a":[1]})", queue::filter_scope::body, true}},
          {.queue = "missing", .dead_letter = "dead", .shard = {1}, .format = sns, .topic = {.dead_letter_shard = {1}}},
          {.queue = "lossy", .shard = {1}, .format = sns},
          {.queue = "unmatched", .shard = {1}, .topic = {R"({"b":["c"]})"}}};
}

/// Never changed: what it leaves is in test/golden.
void play_topics(store& target) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(target.write(first).ok());
  direct_shard shard(target, golden_topics_shard());
  shard.run({{}, {}, queue::set_version{6}});
  const queue_ref topic{"acme", "news"};
  shard.run({{"acme", "dead"}, {}, queue::configure{}});
  queue::configure creation;
  creation.to.named = queue::bit_of(queue::setting::topic);
  creation.to.values.rules.topic = true;
  shard.run({topic, {}, creation});
  queue::topic_audience audience;
  for (const auto& options : golden_topic_options()) {
    audience.subscriptions.push_back({1, audience.subscriptions.size() + 1});
    shard.run({topic, {}, queue::subscribe{.id = audience.subscriptions.back().text26(), .options = options}});
  }
  const auto listed = shard.ask({topic, queue::list_subscriptions{}}).first;
  audience.revision = std::get<queue::subscriptions_answer>(listed).topic_revision;
  queue::insert send;
  send.audience = audience;
  auto& item = send.items.emplace_back();
  item.body_size = 4;
  item.recipients = 0b0111;
  item.attributes.topic = queue::topic_origin{.subject = "subject", .flags = 0b10111};
  shard.run({topic, {}, send}, {"body"});
  shard.run({{}, {}, queue::clock{}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for topics leave the same bytes today") {
  check_golden("BURROW_GOLDEN_TOPICS_WRITE", golden_topics(), play_topics);
}

TEST_CASE("a golden shard still knows its topic, its filters and the origin of a copy") {
  const temp_directory copy;
  copy_files(golden_topics(), copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = golden_topics_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto listed = shard.ask({{"acme", "news"}, queue::list_subscriptions{}}).first;
  std::vector<queue::subscription_options> options;
  for (const auto& view : std::get<queue::subscriptions_answer>(listed).items) options.push_back(view.record.options);
  CHECK(options == golden_topic_options());
  const auto stats = shard.ask({{"acme", "news"}, queue::queue_stats{}}).first;
  CHECK(std::get<queue::stats_answer>(stats).summary.topic == queue::topic_counts{1, 1, 1});
  const auto letters = shard.ask({{"acme", "dead"}, queue::list_messages{}}).first;
  const auto& origin = std::get<queue::messages_answer>(letters).items.at(0).attributes.topic.value();
  CHECK(origin.subject == "subject");
  CHECK(origin.subscription == message_id{1, 2});
  CHECK(origin.flags == 0b10110);
}

} // namespace burrow::test
