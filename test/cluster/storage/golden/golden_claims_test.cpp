// test/golden/format-N-queue-v5-claims: what version 5 logs and stores for named claims and Zaqar's metadata.
// BURROW_GOLDEN_CLAIMS_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

const queue_ref claimed_queue{"acme", "claimed"};

replica_options claims_shard() {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = 5;
  return out;
}
std::string golden_claims() {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v5-claims";
}

claim_id claim_two(direct_shard& shard) {
  queue::take what;
  what.limit = 2;
  what.hide = 100s;
  what.named = true;
  what.grace = 60s;
  return std::get<queue::take_reply>(shard.run({claimed_queue, {}, what})).items.at(0).claim;
}

/// Never changed: what it leaves is in test/golden.
void play_claims(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, claims_shard());
  shard.run({{}, {}, queue::set_version{5}});
  queue::configure create;
  create.to.values.properties = {{"burrow:zaqar:metadata", R"({"colour":"green"})"}, {"burrow:zaqar:post_size", "999"}};
  shard.run({claimed_queue, {}, create});
  queue::insert post;
  for (std::uint32_t n = 0; n < 4; ++n) {
    post.items.emplace_back().body = n;
    post.items.back().ttl = 60s;
  }
  shard.run({claimed_queue, {}, std::move(post)}, std::vector<std::string>(4));
  const auto renewed = claim_two(shard), released = claim_two(shard);
  shard.pass(20ms);
  shard.run({claimed_queue, {9, 1, 1, false}, queue::renew{renewed, 43'200s, 70s}});
  shard.run({claimed_queue, {}, queue::renew{released, 0s, 0s}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory for named claims leave the same bytes today") {
  check_golden("BURROW_GOLDEN_CLAIMS_WRITE", golden_claims(), play_claims);
}

TEST_CASE("a golden shard still has its named claim") {
  const temp_directory copy;
  copy_files(golden_claims(), copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  auto checked = claims_shard();
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not == "");
  queue::list_messages all;
  all.match_hidden = true;
  const auto oldest = std::get<queue::messages_answer>(shard.ask({claimed_queue, all}).first).items.at(0);
  const auto found = std::get<queue::messages_answer>(shard.ask({claimed_queue, queue::get_claim{oldest.claim}}).first);
  REQUIRE(found.claim.has_value());
  CHECK(found.claim->expires - found.claim->renewed == 43'200s);
  CHECK(found.items.size() == 2);
  CHECK(oldest.expires - found.claim->expires == 70s);
}

} // namespace burrow::test
