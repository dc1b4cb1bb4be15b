// test/golden/format-N-queue-v6-limits: what version 6 logs for the limits of a partitioned queue.
// BURROW_GOLDEN_LIMITS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/types/copy_command.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

replica_options limits_shard() {
  replica_options options{shard_id{1}, node_id{77}, false, nullptr};
  options.version_known = 6;
  return options;
}
std::string golden_limits() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-limits";
}
constexpr std::uint64_t limits_revision = 900;

/// Never changed: what it leaves is in test/golden.
void play_limits(store& target) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(target.write(first).ok());
  direct_shard shard(target, limits_shard());
  shard.run({{}, {}, queue::set_version{6}});
  const queue_ref name{"acme", "ring"};
  queue::settings value;
  value.rules.partitions = 2;
  value.rules.max_messages = 4;
  value.rules.overflow = queue::overflow_rule::drop_oldest;
  shard.run({name, {}, queue::copy_of(value, {{{4}, {1}}, 2, limits_revision})});
  std::vector<place> places;
  for (const char* body : {"a", "b", "c"}) {
    queue::insert post;
    post.items.emplace_back().body_size = 1;
    post.items.back().body_hash = hash_of(body);
    post.fallback.other_partitions = queue::queue_usage{1, 20, 300};
    const auto reply = shard.run({name, {}, std::move(post), limits_revision}, {body});
    places.push_back(std::get<queue::insert_reply>(reply).items.at(0).place);
  }
  shard.run({name, {}, queue::purge{.overflow = queue::overflow_range{places.front(), 2}}, limits_revision});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for limits leave the same bytes today") {
  check_golden("BURROW_GOLDEN_LIMITS_WRITE", golden_limits(), play_limits);
}

TEST_CASE("a golden partition keeps the messages behind its dropped range") {
  const temp_directory copy;
  copy_files(golden_limits(), copy.path());
  const auto opened = rocks_store::open(small_store(copy.path()));
  REQUIRE(opened.ok());
  auto checked = limits_shard();
  checked.check_state = true;
  direct_shard shard(**opened, checked);
  REQUIRE(shard.why_not == "");
  const auto bodies = shard.ask({{"acme", "ring"}, queue::list_messages{}, limits_revision}).second;
  REQUIRE(bodies.size() == 2);
  CHECK(bodies[0].view() == "b");
}

} // namespace burrow::test
