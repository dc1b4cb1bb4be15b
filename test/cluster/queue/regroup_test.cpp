// Changes of `groups` on several queues at once, and the repair of what machine version 4 made of them.
#include "cluster/base/random.hpp"
#include "cluster/queue/machine.hpp"
#include "cluster/queue/records/group_records.hpp"
#include "test/cluster/queue/machine_fixture.hpp"

using namespace burrow;
using namespace burrow::queue;
using namespace std::chrono_literals;

namespace {

/// Tracks the state hash as a replica does. Unlike machine_fixture it accepts the wrong deltas of version 4.
struct regrouping_shard {
  test::map_view state;
  std::set<test::body_name> bodies;
  hash128 running_hash;
  std::uint64_t index = 0, rehashes = 0;
  std::size_t budget = limits::entry_messages_max;

  explicit regrouping_shard(std::uint16_t version) { run({}, set_version{version}); }

  reply run(const std::string& name, const action& what) {
    const apply_meta meta{{1}, {++index}, {1'700'000'000'000}};
    const auto out = apply_within(budget, meta, {{{{"ann", name}, {}, what}}}, state);
    for (const auto& c : out.changes.changes) {
      if (c.old_hash) running_hash = running_hash - *c.old_hash;
      if (c.value) running_hash = running_hash + hash_of(c.key, *c.value);
      if (c.value)
        state.pairs.insert_or_assign(c.key, *c.value);
      else
        state.pairs.erase(c.key);
    }
    running_hash = out.state_hash.value_or(running_hash);
    rehashes += out.state_hash ? 1 : 0;
    if (const auto* const stored = std::get_if<insert>(&what))
      for (const auto& item : stored->items) bodies.insert({index, item.body});
    for (const auto& b : out.changes.bodies_erased) bodies.erase({b.index.value, b.n});
    return out.replies.at(0);
  }
  void put(const std::string& name, std::size_t count) {
    auto what = test::machine_fixture::items(count);
    for (auto& item : what.items) item.attributes.group = std::string(item.body % 3, 'g');
    run(name, what);
  }
  void set(const std::string& name, group_mode mode) {
    configure what;
    what.to.named = bit_of(setting::groups);
    what.to.values.rules.groups = mode;
    run(name, what);
  }
  void forget(const std::string& name) {
    configure what;
    what.action = configure_action::forget;
    run(name, what);
  }
  std::uint64_t remove_some(const std::string& name, bool match_hidden = false) {
    take what;
    what.action = take_action::remove;
    what.limit = 5;
    what.match_hidden = match_hidden;
    return std::get<take_reply>(run(name, what)).count;
  }
  /// Runs the clock entries that a leader would propose.
  void settle() {
    for (int n = 0; n < 2000 && pending(state).sweeping; ++n) run({}, queue::clock{});
    REQUIRE_FALSE(pending(state).sweeping);
  }
  [[nodiscard]] bool has_right_hash() const {
    hash128 sum;
    for (const auto& [key, value] : state.pairs) sum = sum + hash_of(key, value);
    return sum == running_hash;
  }
  void check_intact() const {
    REQUIRE(test::check_state(state, bodies) == "");
    REQUIRE(has_right_hash());
  }

  /// Queue b disappears while it waits behind a to be regrouped. Then c changes its mode.
  void delete_while_regrouping() {
    for (int n = 0; n < 2; ++n) put("a", 500);
    set("b", group_mode::fifo);
    put("b", 1);
    set("a", group_mode::fair);
    forget("b");
    REQUIRE(remove_some("b", true) == 1);
    settle();
    put("c", 1);
    set("c", group_mode::fifo);
    settle();
  }
  void act_at_random(burrow::random& chance) {
    const std::string name(1, static_cast<char>('a' + chance.below(4)));
    const auto what = chance.below(20);
    if (what < 5) return put(name, name == "a" ? 15 : chance.between(1, 3));
    if (what < 10) return set(name, static_cast<group_mode>(chance.below(3)));
    if (what < 13) return forget(name);
    if (what < 19) return static_cast<void>(remove_some(name, chance.chance(800)));
    run(name, chance.chance(500) ? action{purge{}} : action{queue::clock{}});
  }
};

} // namespace

TEST_CASE("a queue that disappears while it waits to be regrouped does not affect others") {
  regrouping_shard shard(version_supported);
  shard.delete_while_regrouping();
  shard.check_intact();
  CHECK(shard.remove_some("c") == 1);
  CHECK(shard.rehashes == 0);
}

TEST_CASE("a regroup that version 4 left stuck completes under version 5, and the state hash is corrected") {
  regrouping_shard shard(4);
  shard.delete_while_regrouping();
  REQUIRE(shard.remove_some("c") == 0);
  REQUIRE_FALSE(shard.has_right_hash());
  bool purged = false;
  SUBCASE("as it is") {}
  SUBCASE("after the purge that never returned in 0.1.0") {
    CHECK(std::get<purge_reply>(shard.run("c", purge{})).count == 1);
    purged = true;
  }
  shard.run({}, set_version{5});
  shard.settle();
  shard.check_intact();
  CHECK(shard.rehashes == 1);
  CHECK(shard.remove_some("c") == (purged ? 0 : 1));
}

TEST_CASE("version 4 keeps a wrapped count of regroups in an entry that 0.1.0 finishes") {
  regrouping_shard shard(4);
  shard.delete_while_regrouping();
  shard.put("b", due_within(shard.budget) + 2);
  shard.run("c", purge{}); // the count wraps, and the pass over b stops before its last two messages
  const auto count = [&] { return decode_shard(shard.state.pairs.at(key::shard())).value().regrouping; };
  const auto before = count();
  REQUIRE(static_cast<std::int64_t>(before) < 0);
  take newest;
  newest.action = take_action::remove;
  newest.order = take_order::lifo;
  newest.limit = 2;
  REQUIRE(std::get<take_reply>(shard.run("b", newest)).count == 2);
  CHECK(count() == before - 2); // the empty rest of that pass, and a whole one
}

TEST_CASE("version 5 repairs whatever random changes of groups left under version 4, while commands go on") {
  std::uint64_t rehashes = 0;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    CAPTURE(seed);
    burrow::random chance(seed);
    regrouping_shard shard(4);
    shard.budget = chance.between(16, 30);
    for (auto n = chance.between(50, 250); n > 0; --n) shard.act_at_random(chance);
    shard.run({}, set_version{5});
    shard.state.vary_pages.emplace(seed);
    for (auto n = chance.below(100); n > 0; --n) shard.act_at_random(chance);
    shard.settle();
    shard.check_intact();
    for (const std::string name : {"a", "b", "c", "d"})
      for (int n = 0; n < 1000 && shard.remove_some(name) > 0;) ++n;
    REQUIRE(shard.bodies.empty());
    rehashes += shard.rehashes;
  }
  CHECK(rehashes > 5);
}

TEST_CASE("a claim from a queue with groups writes the same whether or not the view knows that a page is complete") {
  test::machine_fixture f;
  f.run({{{}, {}, set_version{version_supported}}});
  configure fair;
  fair.to.named = bit_of(setting::groups);
  fair.to.values.rules.groups = group_mode::fair;
  f.run_one<settings_reply>(fair);
  // The claim's page is exactly full: two hidden messages in the fresh part, and one that it takes.
  f.put(test::machine_fixture::named({"a", "b", "c", "d"}));
  f.run_one<targets_reply>(change{{{"a", {}}, {"b", {}}}, {}, 3600s});
  f.run_one<targets_reply>(queue::remove{{{"d", {}}}});
  take what;
  what.limit = 2;
  what.hide = 3600s;
  const auto claim = [&] { return queue::apply({f.shard, {f.index + 1}, f.now}, {{{f.ref, {}, what}}}, f.state); };
  const auto expected = claim();
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    f.state.vary_pages.emplace(seed);
    CHECK(test::same_changes(claim().changes, expected.changes));
  }
}

TEST_CASE("stale entries of the regroup list cost budget") {
  regrouping_shard shard(version_supported);
  shard.budget = 20;
  shard.put("a", 15);
  // Entries that an earlier version left behind.
  for (std::uint64_t n = 1; n <= 100; ++n) shard.state.pairs.emplace(key::regroup({n}), std::string("ann\0gone", 8));
  shard.set("a", group_mode::fifo);
  shard.run({}, queue::clock{});
  const auto is_listed = [](const auto& pair) { return pair.first.front() == key::regroup_family; };
  CHECK(std::ranges::count_if(shard.state.pairs, is_listed) > 70);
  shard.settle();
  shard.check_intact();
}
