// test/golden/format-N-queue-v9-setbacks: a queue with expected_wait, and a job that has failed and was released.
// BURROW_GOLDEN_SETBACKS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_setbacks =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v9-setbacks";
const queue_ref troubled_queue{"acme", "troubled"};

replica_options setbacks_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 9;
  return out;
}

/// Never changed: what it leaves is in test/golden.
void play_setbacks(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, setbacks_shard());
  shard.run({{}, {}, queue::set_version{9}});
  queue::configure setup;
  setup.to.named = queue::bit_of(queue::setting::expected_wait);
  setup.to.values.rules.expected_wait_s = 5400;
  shard.run({troubled_queue, {}, setup});
  queue::insert send;
  send.items.emplace_back().body_size = 4;
  shard.run({troubled_queue, {}, send}, {"body"});
  queue::take claim;
  claim.hide = std::chrono::seconds(30);
  using enum queue::job_outcome;
  for (const auto outcome : {release, retry, retry, release}) {
    const auto job = std::get<queue::take_reply>(shard.run({troubled_queue, {}, claim})).items.at(0);
    queue::settle_target report{job.shown_id(), {}, outcome, duration{0}};
    report.guard.receipt = job.claim;
    shard.run({troubled_queue, {}, queue::settle{{report}}});
    shard.pass(std::chrono::seconds(10));
  }
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of setbacks leave the same bytes today") {
  check_golden("BURROW_GOLDEN_SETBACKS_WRITE", golden_setbacks, play_setbacks);
}

TEST_CASE("a golden shard has its setbacks") {
  const temp_directory copy;
  copy_files(golden_setbacks, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = setbacks_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto stats = std::get<queue::stats_answer>(shard.ask({troubled_queue, queue::queue_stats{}}).first);
  CHECK(stats.setbacks == queue::setback_counts{1, 1, 1, std::chrono::seconds(30)});
}

} // namespace burrow::test
