// test/golden/format-N-queue-v6-discards: what version 6 logs and stores for discarded messages.
// format-N-queue-v6-discards-2 is what the same commands leave since a webhook's copy names its original.
// BURROW_GOLDEN_DISCARDS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

replica_options discards_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 6;
  return out;
}
std::string golden_discards() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-discards";
}

/// Never changed: what it leaves is in test/golden.
void play_discards(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, discards_shard());
  shard.run({{}, {}, queue::set_version{6}});
  const auto send = [&](const char* queue_name, const char* message_name, duration ttl) {
    queue::insert post;
    auto& item = post.items.emplace_back();
    item.name = message_name;
    item.ttl = ttl;
    item.body_size = 5;
    item.body_hash = hash_of("hello");
    shard.run({{"acme", queue_name}, {}, std::move(post)}, {"hello"});
  };
  send("gone", "expires", std::chrono::seconds(1));
  send("gone", "fails", duration{0});
  shard.run({{"acme", "gone"}, {}, queue::remove{{{"fails", {}}}, true}});

  queue::configure limit;
  limit.to.named = queue::bit_of(queue::setting::max_messages) | queue::bit_of(queue::setting::overflow);
  limit.to.values.rules.max_messages = 1;
  limit.to.values.rules.overflow = queue::overflow_rule::drop_oldest;
  shard.run({{"acme", "full"}, {}, limit});
  for (const char* name : {"first", "second"}) send("full", name, duration{0});

  for (const unsigned number : {1U, 2U}) {
    const queue::subscribe hook{.id = message_id{1, number}.text26(),
                                .options = queue::subscription_options{.url = "receiver " + std::to_string(number)},
                                .ttl = std::chrono::seconds(number - 1)};
    shard.run({{"acme", "source"}, {}, hook});
  }
  send("source", "copied", duration{0});
  shard.run({{"acme", "source"}, {}, queue::remove{{{"copied", {}}}}});
  shard.pass(std::chrono::seconds(2));
  shard.run({{}, {}, queue::clock{}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for discards leave the same bytes today") {
  check_golden("BURROW_GOLDEN_DISCARDS_WRITE", golden_discards() + "-2", play_discards);
}

TEST_CASE("a golden shard still has its counts of discarded messages") {
  const temp_directory copy;
  copy_files(golden_discards(), copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  auto checked = discards_shard();
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not == "");
  const auto count_of = [&](const char* name, queue::discard_reason reason) {
    const auto stats = std::get<queue::stats_answer>(shard.ask({{"acme", name}, queue::queue_stats{}}).first);
    return stats.summary.discards.of(reason).count;
  };
  CHECK(count_of("gone", queue::discard_reason::expired) == 1);
  CHECK(count_of("gone", queue::discard_reason::given_up) == 1);
  CHECK(count_of("full", queue::discard_reason::dropped) == 1);
  CHECK(count_of("source", queue::discard_reason::subscription_expired) == 1);
}

} // namespace burrow::test
