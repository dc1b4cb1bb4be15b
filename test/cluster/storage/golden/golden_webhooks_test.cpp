// test/golden/format-N-queue-v6-webhooks: what version 6 logs and stores for the controls of subscriptions.
// BURROW_GOLDEN_WEBHOOKS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

replica_options webhooks_shard() {
  replica_options options{shard_id{1}, node_id{77}, false, nullptr};
  options.version_known = 6;
  return options;
}
std::string golden_webhooks() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-webhooks";
}
queue::subscription_options golden_webhook_options() {
  return {.url = "receiver", .headers = {{"Authorization", ""}}, .controls = {100, 60, 2, true, true, "sealed"}};
}

/// Never changed: what it leaves is in test/golden.
void play_webhooks(store& target) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(target.write(first).ok());
  direct_shard shard(target, webhooks_shard());
  shard.run({{}, {}, queue::set_version{6}});
  const queue_ref source{"acme", "source"};
  const std::string id = message_id{1, 1}.text26();
  shard.run(
      {source, {}, queue::subscribe{.id = id, .options = golden_webhook_options(), .rate = 5, .rate_period_s = 60}});
  queue::insert send;
  send.items.emplace_back().body_size = 4;
  for (const char* name : {"first", "second", "third"}) {
    send.items.front().name = name;
    shard.run({source, {}, send}, {"body"});
  }
  const auto change = queue::subscribe_action::change;
  shard.run({source, {}, queue::subscribe{.action = change, .id = id, .retries = true}});
  shard.run(
      {source, {}, queue::subscribe{.action = change, .id = id, .secret = "new", .resealed_previous_secret = "old"}});
  const queue_ref delivery{"acme", queue::delivery_queue_name("source", id)};
  queue::take claim;
  claim.limit = 1;
  claim.hide = std::chrono::seconds(30);
  const auto taken = shard.run({delivery, {}, claim});
  const queue::message& copy = std::get<queue::take_reply>(taken).items.at(0);
  queue::settle failure;
  failure.targets.push_back({copy.shown_id(), {}, queue::job_outcome::retry, std::chrono::hours(1), "refused"});
  failure.targets.front().guard.receipt = copy.claim;
  shard.run({delivery, {}, failure});
  const queue::delivery_attempt attempt{{1'700'000'000'000}, 401, "refused", 12, 1, id};
  shard.run({source, {}, queue::subscribe{.action = change, .id = id, .attempt = attempt, .attempts = {attempt}}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for webhooks leave the same bytes today") {
  check_golden("BURROW_GOLDEN_WEBHOOKS_WRITE", golden_webhooks(), play_webhooks);
}

TEST_CASE("a golden shard still knows the controls and attempts of its webhook") {
  const temp_directory copy;
  copy_files(golden_webhooks(), copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = webhooks_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto listed = shard.ask({{"acme", "source"}, queue::list_subscriptions{}}).first;
  const auto& view = std::get<queue::subscriptions_answer>(listed).items.at(0);
  CHECK(view.record.options == golden_webhook_options());
  CHECK(view.record.recent_attempts.at(0).duration_ms == 12);
  CHECK(view.health.status == 401);
  CHECK(view.rate == 5);
  CHECK(view.claimed == 1);
  const queue_ref delivery{"acme", queue::delivery_queue_name("source", view.record.id)};
  const auto copies = shard.ask({delivery, queue::list_messages{}}).first;
  CHECK(std::get<queue::messages_answer>(copies).items.at(0).attributes.original_id == "third");
}

} // namespace burrow::test
