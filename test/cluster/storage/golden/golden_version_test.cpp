// test/golden/format-N-queue-vM: what a shard writes from machine version M on that it did not write before.
// BURROW_GOLDEN_VERSION_WRITE=DIR writes the present form there instead.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/queue/records/idempotency_records.hpp"
#include "cluster/queue/types/version.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/memory_store.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/source_directory.hpp"
#include "test/support/storage/rocks_golden.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

namespace {

using namespace std::chrono_literals;
const replica_options first_shard{shard_id{1}, node_id{77}, false, nullptr};
const std::string golden_queue =
    source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v2";
const queue_ref bounded{"acme", "bounded"}, hidden{"acme", "hidden"};

queue::insert_reply put(direct_shard& shard, const queue_ref& where, queue::insert what) {
  for (std::uint32_t n = 0; n < what.items.size(); ++n) what.items[n].body = n;
  const std::vector<std::string> bodies(what.items.size());
  return std::get<queue::insert_reply>(shard.run({where, {}, std::move(what)}, bodies));
}

/// Two of three fit, and the repeat brings the third.
queue::insert_reply put_batch(direct_shard& shard) {
  queue::insert what;
  what.idempotency_key = "a batch";
  what.bounds = {600s, 1000, 10};
  for (const auto* const name : {"a", "b", "c"}) what.items.emplace_back().name = name;
  return put(shard, bounded, std::move(what));
}

queue::take_reply take(direct_shard& shard, const queue_ref& where) {
  queue::take what;
  what.action = queue::take_action::remove;
  return std::get<queue::take_reply>(shard.run({where, {}, std::move(what)}));
}

/// Never changed: what it leaves is in test/golden_queue.
void play(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, first_shard);
  shard.run({{}, {}, queue::set_version{2}});
  queue::configure two;
  two.to.named = bit_of(queue::setting::max_messages);
  two.to.values.rules.max_messages = 2;
  shard.run({bounded, {}, two});
  REQUIRE(put_batch(shard).items[2].problem == errc::queue_full);
  take(shard, bounded);
  shard.pass(70ms);
  REQUIRE(put_batch(shard).items[2].problem == errc::ok);
  queue::insert wall;
  wall.items.resize(100);
  for (auto& item : wall.items) item.hide = 1h;
  for (int n = 0; n < 11; ++n) put(shard, hidden, wall);
  REQUIRE(take(shard, hidden).more);
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of machine version 2 leave the same bytes today") {
  check_golden("BURROW_GOLDEN_VERSION_WRITE", golden_queue, play);
}

TEST_CASE("a golden shard of machine version 2 is whole, and goes on as it was") {
  const temp_directory copy;
  copy_files(golden_queue, copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  const auto state = (*s)->scan(family::queue, {.from = "", .to = "", .items_max = 10'000}, read_tier::disk);
  REQUIRE(state.ok());
  for (const auto& [key, value] : state->items)
    CHECK(hex(rewritten(first_shard.shard, std::string_view(key).substr(keys::prefix_bytes), value)) == hex(value));
  auto checked = first_shard;
  checked.check_state = true;
  direct_shard shard(**s, checked);
  REQUIRE(shard.why_not == "");
  const auto again = put_batch(shard);
  CHECK(again.replayed);
  for (const auto& item : again.items) CHECK(item.status == queue::insert_status::created);
  queue::insert one;
  one.items.emplace_back().name = "seen";
  put(shard, hidden, one);
  const auto taken = take(shard, hidden); // past a thousand that are hidden
  REQUIRE(taken.count == 1);
  CHECK(taken.items[0].name == "seen");
}

TEST_CASE("a shard that a later machine has written is refused, and left as it is") {
  memory_store s;
  play(s);
  const auto key = keys::queue(first_shard.shard, generation{}, keys::applied_relative);
  auto state =
      codec::decode_applied(first_shard.shard, s.get(family::queue, key, read_tier::disk).value().value).value();
  CHECK(state.machine_version == 2);
  state.machine_version = queue::version_supported + 1;
  write_batch later;
  later.put(family::queue, key, codec::encode_applied(first_shard.shard, state));
  REQUIRE(s.write(later).ok());
  const auto before = list_of(s);
  CHECK(direct_shard(s, first_shard).why_not.find("a later version of burrow") != std::string::npos);
  CHECK(list_of(s) == before);
}

} // namespace burrow::test
