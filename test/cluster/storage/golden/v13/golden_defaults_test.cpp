// test/golden/format-N-queue-v13-defaults: the tagged fields of a queue, and the new flags of a message.
// BURROW_GOLDEN_DEFAULTS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_defaults =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v13-defaults";
const queue_ref feeding_queue{"acme", "feed"}, rejecting_queue{"acme", "jobs"};
const std::string feeding_subscription = message_id{1, 1}.text26();

replica_options defaults_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 13;
  return out;
}

void send_by_default(direct_shard& shard, const queue_ref& to, const std::string& name, duration delay) {
  queue::insert send;
  auto& item = send.items.emplace_back();
  item.body_size = 4;
  item.name = name;
  item.hide = delay;
  send.fallback.is_ttl_unset = send.waits_for_receipt = true;
  send.untraced_hash = hash128{1, 2};
  shard.run({to, {}, send}, {"body"});
}

/// Never changed: what it leaves is in test/golden.
void play_defaults(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, defaults_shard());
  shard.run({{}, {}, queue::set_version{13}});
  queue::subscribe webhook;
  webhook.id = feeding_subscription;
  webhook.options.emplace().url = "receiver";
  shard.run({feeding_queue, {}, webhook});
  for (int version = 0; version < 2; ++version) send_by_default(shard, feeding_queue, "later", std::chrono::hours(2));

  for (const char* name : {"rejected", "running"}) send_by_default(shard, rejecting_queue, name, duration{0});
  queue::take claim;
  claim.limit = 2;
  claim.hide = std::chrono::hours(2);
  claim.omits_receipts = true;
  queue::settle_target report{"rejected", {}, queue::job_outcome::reject};
  report.guard.receipt = std::get<queue::take_reply>(shard.run({rejecting_queue, {}, claim})).items.at(0).claim;
  shard.run({rejecting_queue, {}, queue::settle{{report}, {.ttl = std::chrono::hours(9)}, shard_id{1}}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of defaults leave the same bytes today") {
  check_golden("BURROW_GOLDEN_DEFAULTS_WRITE", golden_defaults, play_defaults);
}

TEST_CASE("a golden shard knows its consumers, receipts and delayed copies") {
  const temp_directory copy;
  copy_files(golden_defaults, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = defaults_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto summary_of = [&](const std::string& name) {
    return std::get<queue::stats_answer>(shard.ask({{"acme", name}, queue::queue_stats{}}).first).summary;
  };
  CHECK(summary_of("feed").only_feeds_subscriptions);
  CHECK(summary_of("jobs-dead").visible == 1);
  const auto running = shard.ask({rejecting_queue, queue::get_message{"running"}}).first;
  CHECK(std::get<queue::message_answer>(running).item.value().notes.lacks_receipt);
  const auto delivery = queue::delivery_queue_name("feed", feeding_subscription);
  REQUIRE(summary_of(delivery).delayed == 1);
  shard.run({feeding_queue, {}, queue::remove{{{"later", {}}}}});
  CHECK(summary_of(delivery).delayed == 0);
}

} // namespace burrow::test
