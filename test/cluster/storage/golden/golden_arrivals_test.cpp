// test/golden/format-N-queue-v6-arrivals: what version 6 logs and stores for redirected moves and deleted queues.
// BURROW_GOLDEN_ARRIVALS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

replica_options arrivals_shard() {
  replica_options options{shard_id{1}, node_id{77}, false, nullptr};
  options.version_known = 6;
  return options;
}
std::string golden_arrivals() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-arrivals";
}

/// Eight copies from shard 3, each with its own group.
queue::arrive_reply bring_copies(direct_shard& shard, const std::string& name, std::uint64_t first_number) {
  queue::arrive command{{3}, {1, 1}, {}};
  for (std::uint32_t n = 0; n < 8; ++n) {
    auto& item = command.items.emplace_back();
    item.number = {1, first_number + n};
    item.to = {"acme", name};
    item.what.id = message_id::make(1'600'000'000'000, {3}, item.number.number);
    item.what.attributes.group = std::to_string(n);
    item.what.body = {{}, n, 4, hash_of("copy")};
    item.is_copy = true;
    item.route = {{1}, 1, {1'600'000'000'000}};
  }
  if (name == "deleted")
    for (auto& item : command.items) item.route = {};
  return std::get<queue::arrive_reply>(shard.run({{}, {}, command}, std::vector<std::string>(8, "copy")));
}

/// Never changed: what it leaves is in test/golden.
void play_arrivals(store& target) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(target.write(first).ok());
  direct_shard shard(target, arrivals_shard());
  shard.run({{}, {}, queue::set_version{6}});

  queue::configure growth, deletion;
  growth.to.named = queue::bit_of(queue::setting::partitions);
  growth.to.values.rules.partitions = 2;
  growth.new_shards = {{2}};
  shard.run({{"acme", "wide"}, {}, growth});
  bring_copies(shard, "wide", 1);
  deletion.action = queue::configure_action::forget;
  deletion.deletes_queue = true;
  deletion.hold_copies();
  shard.run({{"acme", "deleted"}, {}, queue::configure{}});
  shard.run({{"acme", "deleted"}, {}, deletion});

  // Of two copies, one is redirected and the other refused.
  const queue::subscription_options options{.queue = "elsewhere", .shard = shard_id{2}};
  shard.run({{"acme", "source"}, {}, queue::subscribe{.id = message_id{1, 1}.text26(), .options = options}});
  queue::insert send;
  send.items.emplace_back().body_size = 5000;
  for (int n = 0; n < 2; ++n) shard.run({{"acme", "source"}, {}, send}, {std::string(5000, 'x')});
  shard.run({{}, {}, queue::left{{2}, {{1, 1}, {1, 2}}, {{1, 2}}, {{{1, 1}, {{4}, 900, {1'700'000'000'000}}}}}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for arrivals leave the same bytes today") {
  check_golden("BURROW_GOLDEN_ARRIVALS_WRITE", golden_arrivals(), play_arrivals);
}

TEST_CASE("a golden shard still knows its redirected moves and deleted queues") {
  const temp_directory copy;
  copy_files(golden_arrivals(), copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = arrivals_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  CHECK_FALSE(bring_copies(shard, "wide", 1).redirected.empty());
  CHECK(bring_copies(shard, "deleted", 9).items.at(0) == errc::queue_not_found);
  const auto moving = std::get<queue::leaving_answer>(shard.ask({{}, queue::list_leaving{{4}, {0, 0}}}).first);
  CHECK(moving.items.at(0).route.revision == 900);
  const auto listed = shard.ask({{"acme", "source"}, queue::list_subscriptions{}}).first;
  CHECK(std::get<queue::subscriptions_answer>(listed).items.at(0).record.last_attempt.has_value());
}

} // namespace burrow::test
