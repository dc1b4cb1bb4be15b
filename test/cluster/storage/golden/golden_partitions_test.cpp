// test/golden/format-N-queue-v5-partitions: what version 5 logs and stores for partitioned queues.
// BURROW_GOLDEN_PARTITIONS_WRITE=DIR writes the present form there instead.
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

replica_options partitions_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 5;
  return out;
}
std::string golden_partitions() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v5-partitions";
}
/// Of a queue whose home is shard 4.
queue::layout golden_layout() { return {{{4}, {300}, {1}}, 2, 900, false, 700, 800, std::chrono::hours(96)}; }

/// Never changed: what it leaves is in test/golden.
void play_partitions(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, partitions_shard());
  shard.run({{}, {}, queue::set_version{5}});
  queue::configure growth;
  growth.to.named = queue::bit_of(queue::setting::partitions);
  growth.to.values.rules.partitions = 3;
  growth.new_shards = {{5}, {2}};
  growth.others_blank = true;
  shard.run({{"acme", "home"}, {9, 1, 1, false}, growth});

  queue::configure deletion;
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  const auto created = std::get<queue::settings_reply>(shard.run({{"acme", "ending"}, {}, growth}));
  shard.run({{"acme", "ending"}, {}, deletion, created.revision});

  auto ended = golden_layout();
  ended.ending = true;
  for (const char* name : {"tombstone", "erased"}) shard.run({{"acme", name}, {}, queue::copy_of({}, ended)});
  shard.run({{"acme", "erased"}, {}, queue::erase_partition()});

  shard.run({{"acme", "copy"}, {}, queue::copy_of(growth.to.values, golden_layout())});
  queue::insert post;
  post.items.emplace_back().body_size = 5;
  post.items.back().body_hash = hash_of("hello");
  shard.run({{"acme", "copy"}, {}, std::move(post), golden_layout().revision}, {"hello"});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for partitions leave the same bytes today") {
  check_golden("BURROW_GOLDEN_PARTITIONS_WRITE", golden_partitions(), play_partitions);
}

TEST_CASE("a golden shard still has its layouts, its tombstone and the wide mark") {
  const temp_directory copy;
  copy_files(golden_partitions(), copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  auto checked = partitions_shard();
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not == "");
  const auto layout_of = [&](const char* name) {
    return std::get<queue::settings_answer>(shard.ask({{"acme", name}, queue::get_settings{}}).first).layout;
  };
  CHECK(layout_of("home").shards == std::vector<shard_id>{{1}, {5}, {2}});
  CHECK(layout_of("copy") == golden_layout());
  CHECK(layout_of("ending").ending);
  CHECK(layout_of("tombstone").is_tombstone());
  CHECK(layout_of("erased") == queue::layout{});
  CHECK(std::get<queue::tenants_answer>(shard.ask({{"acme", ""}, queue::tenant_total{"acme"}}).first).wide);
  const queue::query routed{{"acme", "copy"}, queue::list_messages{}, golden_layout().revision};
  CHECK(shard.ask(routed).second.at(0).view() == "hello");
}

} // namespace burrow::test
