// test/golden/format-1-queue-v8-retention: what version 8 logs and stores when retentions reach imported messages, and
// for a deletion that ignores require_receipt. BURROW_GOLDEN_RETENTION_WRITE=DIR writes the present form there.
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

#include <chrono>

namespace burrow::test {
namespace {

const queue_ref extended_queue{"acme", "extended"}, shortened_queue{"acme", "shortened"};

std::string golden_retention() { return source_directory() + "/test/golden/format-1-queue-v8-retention"; }

replica_options retention_shard(bool checks_state) {
  replica_options options{{1}, node_id{77}, false, nullptr};
  options.version_known = 8;
  options.check_state = checks_state;
  return options;
}

/// The message has used one of its three hours.
void import_aged_message(direct_shard& shard, const queue_ref& target, const std::string& name) {
  queue::insert send;
  auto& item = send.items.emplace_back();
  item.name = name;
  item.body_size = 5;
  item.body_hash = hash_of("hello");
  item.ttl = std::chrono::hours(2);
  item.default_ttl = std::chrono::hours(3);
  shard.run({target, {}, send}, {"hello"});
}

/// Never changed: what it leaves is in test/golden.
void play_retention(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, retention_shard(false));
  shard.run({{}, {}, queue::set_version{8}});
  import_aged_message(shard, extended_queue, "kept");
  import_aged_message(shard, extended_queue, "deleted");
  import_aged_message(shard, shortened_queue, "kept");

  queue::configure rules;
  rules.to.named = queue::bit_of(queue::setting::default_ttl) | queue::bit_of(queue::setting::require_receipt);
  rules.to.values.rules.default_ttl_s = 5 * 3600;
  rules.to.values.rules.require_receipt = true;
  shard.run({extended_queue, {}, rules});
  rules.to.values.rules.default_ttl_s = 2 * 3600;
  rules.applies_retention = true;
  shard.run({shortened_queue, {}, rules});

  queue::remove removal;
  removal.targets.emplace_back().id = "deleted";
  removal.is_purge = true;
  shard.run({extended_queue, {}, removal});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for retentions leave the same bytes today") {
  check_golden("BURROW_GOLDEN_RETENTION_WRITE", golden_retention(), play_retention);
}

TEST_CASE("the imported messages of a golden store still have the ttl of their queue") {
  const temp_directory copy;
  copy_files(golden_retention(), copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  direct_shard shard(**data, retention_shard(true));
  REQUIRE(shard.why_not == "");
  const auto find = [&](const queue_ref& ref, const char* id) {
    return std::get<queue::message_answer>(shard.ask({ref, queue::get_message{id}}).first).item;
  };
  const auto extended = find(extended_queue, "kept").value(), shortened = find(shortened_queue, "kept").value();
  CHECK(extended.expires == extended.created + std::chrono::hours(4));
  CHECK(shortened.expires == shortened.created + std::chrono::hours(1));
  CHECK_FALSE(find(extended_queue, "deleted").has_value());
}

} // namespace burrow::test
