// test/golden/format-N-queue-v9-group-limits: a held group, a limited one, and one that has only a debt.
// BURROW_GOLDEN_GROUP_LIMITS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_group_limits =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v9-group-limits";
const queue_ref customers_queue{"acme", "customers"};

replica_options group_limits_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 9;
  return out;
}

/// Never changed: what it leaves is in test/golden.
void play_group_limits(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, group_limits_shard());
  shard.run({{}, {}, queue::set_version{9}});
  queue::configure setup;
  using queue::setting;
  setup.to.named = bit_of(setting::groups) | bit_of(setting::release_holds_group) | bit_of(setting::group_rate) |
                   bit_of(setting::group_rate_period);
  auto& rules = setup.to.values.rules;
  rules.groups = queue::group_mode::fair;
  rules.release_holds_group = true;
  rules.group_rate = 30;
  rules.group_rate_period_s = 2;
  shard.run({customers_queue, {}, setup});
  for (const char* const group : {"held", "limited", "limited", "limited", "free"}) {
    queue::insert send;
    send.items.emplace_back().body_size = 4;
    send.items.back().attributes.group = group;
    shard.run({customers_queue, {}, send}, {"body"});
  }
  queue::take claim;
  claim.limit = 10;
  claim.hide = std::chrono::hours(2);
  const auto job = std::get<queue::take_reply>(shard.run({customers_queue, {}, claim})).items.at(0);
  queue::settle_target report{job.shown_id(), {}, queue::job_outcome::release, std::chrono::hours(1)};
  report.guard.receipt = job.claim;
  shard.run({customers_queue, {}, queue::settle{{report}}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of group limits leave the same bytes today") {
  check_golden("BURROW_GOLDEN_GROUP_LIMITS_WRITE", golden_group_limits, play_group_limits);
}

TEST_CASE("a golden shard has its group limits") {
  const temp_directory copy;
  copy_files(golden_group_limits, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = group_limits_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto stats = [&] {
    return std::get<queue::stats_answer>(shard.ask({customers_queue, queue::queue_stats{}}).first);
  };
  CHECK(stats().groups.held.count == 1);
  CHECK(stats().groups.limited.count == 1);
  shard.pass(std::chrono::minutes(61));
  CHECK_FALSE(stats().groups.any());
  CHECK(stats().summary.visible == 2);
  CHECK(stats().summary.blocked == 0);
}

} // namespace burrow::test
