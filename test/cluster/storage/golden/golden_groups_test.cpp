// test/golden/format-N-queue-v3: what a shard keeps of groups and of ids that are stored once, and -v4: the same
// commands with a machine whose groups' records name who comes next.
// BURROW_GOLDEN_GROUPS_WRITE=DIR and BURROW_GOLDEN_GROUPS_AHEAD_WRITE=DIR write the present form there instead.
// -v5 (BURROW_GOLDEN_REHASH_WRITE=DIR): a shard that version 4 left with a wrong state hash, halfway through its
// repair.
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/direct_shard.hpp"
#include "test/support/storage/rocks_golden.hpp"
#include "test/support/source_directory.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

namespace {

using namespace std::chrono_literals;
replica_options groups_shard(std::uint16_t version) {
  replica_options out{shard_id{1}, node_id{77}, false, nullptr};
  out.version_known = version;
  return out;
}
std::string golden_groups(std::uint16_t version) {
  return source_directory() + "/test/golden/format-" + std::to_string(keys::format_version) + "-queue-v" +
         std::to_string(version);
}
const queue_ref in_order{"acme", "in-order"}, in_turn{"acme", "in-turn"}, sorted_anew{"acme", "sorted-anew"};

void set_groups(direct_shard& shard, const queue_ref& where, queue::group_mode mode, std::uint32_t bound) {
  queue::configure what;
  what.to.named = bit_of(queue::setting::groups) | bit_of(queue::setting::max_group_claimed);
  what.to.values.rules.groups = mode;
  what.to.values.rules.max_group_claimed = bound;
  REQUIRE(std::get<queue::settings_reply>(shard.run({where, {}, what})).problem == errc::ok);
}

queue::insert_reply send(direct_shard& shard, const queue_ref& where, std::size_t count, queue::once_in once) {
  queue::insert what;
  what.bounds.window = 300s;
  for (std::uint32_t n = 0; n < count; ++n) {
    auto& item = what.items.emplace_back();
    item.body = n;
    item.attributes.group = std::string(1, static_cast<char>('a' + n % 3));
    if (once == queue::once_in::always) continue;
    item.once = once;
    item.attributes.producer = "id " + std::to_string(n);
  }
  const std::vector<std::string> bodies(count);
  return std::get<queue::insert_reply>(shard.run({where, {}, std::move(what)}, bodies));
}

std::string claim(direct_shard& shard, const queue_ref& where, std::uint32_t limit) {
  queue::take what;
  what.limit = limit;
  what.hide = 60s;
  const auto reply = shard.run({where, {}, what});
  std::string groups;
  for (const auto& m : std::get<queue::take_reply>(reply).items) groups += m.attributes.group;
  return groups;
}

/// Never changed: what it leaves is in test/golden.
template <std::uint16_t version>
void play_groups(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, groups_shard(version));
  shard.run({{}, {}, queue::set_version{version}});
  set_groups(shard, in_order, queue::group_mode::fifo, 0);
  set_groups(shard, in_turn, queue::group_mode::fair, 2);
  for (const auto& where : {in_order, in_turn}) send(shard, where, 9, queue::once_in::queue);
  send(shard, in_order, 3, queue::once_in::group);
  REQUIRE(claim(shard, in_order, 2) == "ab");
  REQUIRE(claim(shard, in_turn, 5) == "abcab");
  send(shard, sorted_anew, 300, queue::once_in::always);
  set_groups(shard, sorted_anew, queue::group_mode::fifo, 1); // more than one entry puts in order
  shard.finish();
}

/// Never changed: what it leaves is in test/golden.
void play_rehash(store& s) {
  write_batch first;
  first.put(family::raft_state, keys::node_wide("node"),
            codec::encode_node({node_id{77}, {1, 2}, 8, 8, keys::format_version}));
  REQUIRE(s.write(first).ok());
  direct_shard shard(s, groups_shard(4));
  shard.run({{}, {}, queue::set_version{4}});
  send(shard, sorted_anew, 700, queue::once_in::always);
  set_groups(shard, in_order, queue::group_mode::fifo, 0);
  send(shard, in_order, 1, queue::once_in::always);
  set_groups(shard, sorted_anew, queue::group_mode::fair, 0);
  queue::configure forget;
  forget.action = queue::configure_action::forget;
  shard.run({in_order, {}, forget});
  queue::take everything;
  everything.action = queue::take_action::remove;
  everything.match_hidden = true;
  shard.run({in_order, {}, everything});
  shard.run({{}, {}, queue::clock{}});
  shard.run({{}, {}, queue::set_version{5}});
  shard.finish();
}

} // namespace

TEST_CASE("the commands of the golden directory of groups leave the same bytes today") {
  check_golden("BURROW_GOLDEN_GROUPS_WRITE", golden_groups(3), play_groups<3>);
  check_golden("BURROW_GOLDEN_GROUPS_AHEAD_WRITE", golden_groups(4), play_groups<4>);
}

TEST_CASE("a golden shard with groups is whole, and goes on as it was, also with a later machine") {
  for (const auto& [written, known] : {std::pair<std::uint16_t, std::uint16_t>{3, 3}, {3, 4}, {4, 4}, {4, 5}}) {
    CAPTURE(written);
    CAPTURE(known);
    const temp_directory copy;
    copy_files(golden_groups(written), copy.path());
    const auto s = rocks_store::open(small_store(copy.path()));
    REQUIRE(s.ok());
    const auto state = (*s)->scan(family::queue, {.from = "", .to = "", .items_max = 10'000}, read_tier::disk);
    REQUIRE(state.ok());
    auto checked = groups_shard(known);
    for (const auto& [key, value] : state->items)
      CHECK(hex(rewritten(checked.shard, std::string_view(key).substr(keys::prefix_bytes), value)) == hex(value));
    checked.check_state = true;
    direct_shard shard(**s, checked);
    REQUIRE(shard.why_not == "");
    for (const auto& item : send(shard, in_order, 3, queue::once_in::queue).items)
      CHECK(item.status == queue::insert_status::duplicate);
    CHECK(claim(shard, in_order, 10) == "cccc");
    CHECK(claim(shard, in_turn, 10) == "c");
    shard.run({{}, {}, queue::clock{}});
    CHECK(claim(shard, sorted_anew, 10) == "abc");
  }
}

TEST_CASE("the commands of the golden directory of a rehash leave the same bytes today") {
  check_golden("BURROW_GOLDEN_REHASH_WRITE", golden_groups(5), play_rehash);
}

TEST_CASE("a golden shard in the middle of a rehash completes it") {
  const temp_directory copy;
  copy_files(golden_groups(5), copy.path());
  const auto s = rocks_store::open(small_store(copy.path()));
  REQUIRE(s.ok());
  const auto state = (*s)->scan(family::queue, {.from = "", .to = "", .items_max = 10'000}, read_tier::disk);
  REQUIRE(state.ok());
  auto checked = groups_shard(5);
  for (const auto& [key, value] : state->items)
    CHECK(hex(rewritten(checked.shard, std::string_view(key).substr(keys::prefix_bytes), value)) == hex(value));
  checked.check_state = true;
  CHECK(load_replica(**s, checked).code() == errc::corrupt);
  direct_shard shard(**s, groups_shard(5));
  CHECK(claim(shard, sorted_anew, 3) == "abc");
  shard.pass(1s);
  shard.finish();
  CHECK(load_replica(**s, checked).ok());
}

} // namespace burrow::test
