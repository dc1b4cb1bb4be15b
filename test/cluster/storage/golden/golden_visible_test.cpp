// test/golden/format-N-queue-v6-visible: a message that records when its delay ended.
// BURROW_GOLDEN_VISIBLE_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_visible =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-visible";
const queue_ref scheduled_queue{"acme", "scheduled"};
constexpr std::chrono::seconds scheduled_delay{20};

replica_options visible_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 6;
  return out;
}

/// Never changed: what it leaves is in test/golden.
void play_visible(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, visible_shard());
  shard.run({{}, {}, queue::set_version{6}});
  queue::insert send;
  send.fallback.ttl = std::chrono::hours(1);
  send.items.emplace_back().body_size = 4;
  send.items.back().hide = scheduled_delay;
  shard.run({scheduled_queue, {}, send}, {"body"});
  shard.pass(2 * scheduled_delay);
  shard.run({{}, {}, queue::clock{}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of visible times leave the same bytes today") {
  check_golden("BURROW_GOLDEN_VISIBLE_WRITE", golden_visible, play_visible);
}

TEST_CASE("a golden shard says when its message became visible") {
  const temp_directory copy;
  copy_files(golden_visible, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = visible_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  const auto summary = std::get<queue::stats_answer>(shard.ask({scheduled_queue, queue::queue_stats{}}).first).summary;
  CHECK(summary.oldest_visible_since == summary.oldest_created + scheduled_delay);
}

} // namespace burrow::test
