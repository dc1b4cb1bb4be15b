// test/golden/format-N-queue-v5-trailers: a body with a trailer, and settings with properties.
// BURROW_GOLDEN_TRAILERS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

const std::string golden_trailers =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v5-trailers";
const queue_ref with_trailers{"acme", "trailers"};
const std::string body_with_trailer = "body and trailer";

replica_options trailers_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 5;
  return out;
}

queue::configure set_properties() {
  queue::configure command;
  command.to.values.labels = {{"team", "blue"}};
  command.to.values.properties = {{"empty", ""}, {"sqs.Policy", "{}"}};
  command.to.named = bit_of(queue::setting::zone);
  command.to.values.zone = "b";
  return command;
}

/// Never changed: what it leaves is in test/golden.
void play_trailers(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, trailers_shard());
  shard.run({{}, {}, queue::set_version{5}});
  shard.run({with_trailers, {}, set_properties()});
  queue::insert send;
  auto& item = send.items.emplace_back();
  item.body_size = static_cast<std::uint32_t>(body_with_trailer.size());
  item.attributes.trailer_bytes = 12;
  shard.run({with_trailers, {}, send}, {body_with_trailer});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of trailers leave the same bytes today") {
  check_golden("BURROW_GOLDEN_TRAILERS_WRITE", golden_trailers, play_trailers);
}

TEST_CASE("a golden shard with trailers and properties is read back") {
  const temp_directory copy;
  copy_files(golden_trailers, copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  auto checked = trailers_shard();
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not.empty());
  queue::configure nothing;
  nothing.action = queue::configure_action::merge;
  CHECK(std::get<queue::settings_reply>(shard.run({with_trailers, {}, nothing})).value == set_properties().to.values);
  queue::take removal;
  removal.action = queue::take_action::remove;
  const auto taken = std::get<queue::take_reply>(shard.run({with_trailers, {}, removal}));
  REQUIRE(taken.items.size() == 1);
  CHECK(std::string{taken.items[0].client_body(body_with_trailer)} == "body");
}

} // namespace burrow::test
