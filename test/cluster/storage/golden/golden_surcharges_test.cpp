// test/golden/format-N-queue-v6-surcharges: what counts as stored bytes besides bodies.
// BURROW_GOLDEN_SURCHARGES_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_surcharges =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v6-surcharges";
const queue_ref surcharged_queue{"acme", "surcharged"};

replica_options surcharges_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 6;
  return out;
}

std::uint64_t surcharged_usage(direct_shard& shard) {
  return std::get<queue::tenants_answer>(shard.ask({{}, queue::list_tenants{}}).first).items.at(0).bytes;
}

/// Never changed: what it leaves is in test/golden.
void play_surcharges(store& data) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(data.write(first).ok());
  direct_shard shard(data, surcharges_shard());
  shard.run({{}, {}, queue::set_version{6}});
  queue::configure settings;
  settings.to.values.properties = {{"p", std::string(2000, 'v')}};
  shard.run({surcharged_queue, {}, settings});
  const queue::subscription_options options{
      .queue = "elsewhere", .shard = shard_id{2}, .dialect_options = std::string(1100, 'o')};
  shard.run({surcharged_queue, {}, queue::subscribe{.id = message_id{1, 1}.text26(), .options = options}});
  queue::insert send;
  send.fallback.ttl = std::chrono::hours(1);
  auto& item = send.items.emplace_back();
  item.body_size = 4;
  item.hide = std::chrono::hours(2);
  item.attributes.meta = {{"k", std::string(99, 'v')}};
  shard.run({surcharged_queue, {}, send}, {"body"});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of surcharges leave the same bytes today") {
  check_golden("BURROW_GOLDEN_SURCHARGES_WRITE", golden_surcharges, play_surcharges);
}

TEST_CASE("a golden shard with surcharges is read back") {
  const temp_directory copy;
  copy_files(golden_surcharges, copy.path());
  const auto data = rocks_store::open(small_store(copy.path()));
  REQUIRE(data.ok());
  auto checked = surcharges_shard();
  checked.check_state = true;
  direct_shard shard(**data, checked);
  REQUIRE(shard.why_not.empty());
  constexpr std::uint64_t of_settings = 2007 - 1024, of_subscription = 1100 - 1024;
  CHECK(surcharged_usage(shard) == of_settings + of_subscription + 100 + 100);
}

} // namespace burrow::test
