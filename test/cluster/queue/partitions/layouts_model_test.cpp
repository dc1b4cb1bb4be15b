// Compares the machines of four shards with a model of one partitioned queue. Requests have any revision that ever
// existed, copies come late, twice or never, and each command is also applied with keys missing from memory.
#include "test/cluster/queue/partitions/partitions_fixture.hpp"
#include "test/support/seeds.hpp"

#include <map>

namespace burrow::queue {
namespace {

struct model_partition {
  enum class phase : std::uint8_t { plain, live, ending, ended };
  phase state = phase::plain;
  std::uint64_t revision = 0, messages = 0, max_messages = 0;
  std::size_t partitions = 1, keyed = 1;

  [[nodiscard]] errc verdict(std::uint64_t asked, bool is_home) const {
    if (asked > revision) return errc::behind;
    switch (state) {
    case phase::plain: return errc::ok;
    case phase::live: return asked == revision ? errc::ok : errc::moved;
    case phase::ending: return errc::moved;
    case phase::ended: return is_home && (asked == 0 || asked == revision) ? errc::ok : errc::moved;
    }
    return errc::ok;
  }
  [[nodiscard]] bool is_full() const { return max_messages > 0 && messages * partitions >= max_messages; }
};

class layouts_world : public test::partitions_fixture {
 public:
  explicit layouts_world(std::uint64_t seed)
      : chance_(seed) {}

  void step() {
    const auto roll = chance_.below(100);
    if (roll < 35)
      insert_or_purge(roll < 5);
    else if (roll < 55)
      change_settings(roll < 39);
    else if (!history_.empty())
      deliver_copy();
    for (std::uint16_t shard = 1; shard <= shard_count; ++shard) compare(shard);
  }
  std::map<std::string, int> seen; ///< so that the test can tell that it reached each case

 private:
  using phase = model_partition::phase;

  const settings_reply& some_change() {
    return chance_.chance(600) ? history_.back() : history_[chance_.below(history_.size())];
  }
  /// A dispatcher's idea of the layout.
  layout some_layout() {
    layout known = history_.empty() || chance_.chance(150) ? layout{} : some_change().layout;
    if (!known.is_partitioned()) known = {.shards = {{1}}};
    return known;
  }

  reply send_cold(std::uint16_t shard, std::uint64_t revision, const action& what) {
    auto& machine = on(shard);
    test::map_view cold;
    cold.pairs = machine.state.pairs;
    cold.is_cold = [&] { return chance_.chance(400); };
    outcome loaded;
    for (int round = 0; round == 0 || !loaded.missing.empty(); ++round) {
      REQUIRE(round < 50);
      cold.load(loaded.missing);
      loaded = queue::apply({{shard}, {machine.index + 1}, machine.now}, {{command{ref, {}, what, revision}}}, cold);
    }
    reply result = send(shard, revision, what);
    REQUIRE(test::same_changes(loaded.changes, machine.last.changes));
    return result;
  }
  /// Returns nothing if the model expects a mismatch.
  std::optional<reply> send_checked(std::uint16_t shard, std::uint64_t revision, const action& what) {
    const errc expected = model_[shard].verdict(revision, shard == 1);
    reply result = send_cold(shard, revision, what);
    REQUIRE(test::mismatch_in(result) == expected);
    ++seen[std::string(to_string(expected))];
    return expected == errc::ok ? std::optional(std::move(result)) : std::nullopt;
  }

  void insert_or_purge(bool purges) {
    const layout known = some_layout();
    const auto shard = known.shards[chance_.below(known.shards.size())].value;
    const action what = purges ? action{purge{}} : action{test::machine_fixture::items(1)};
    if (!send_checked(shard, known.revision, what)) return;
    model_partition& m = model_[shard];
    m.messages = purges ? 0 : m.messages + (m.is_full() ? 0 : 1);
  }

  void change_settings(bool deletes) {
    const auto partitions = static_cast<std::uint8_t>(chance_.between(2, shard_count));
    auto what = test::growth_to(partitions);
    std::rotate(what.new_shards.begin(), what.new_shards.begin() + static_cast<int>(chance_.below(5)),
                what.new_shards.end());
    what.to.named |= bit_of(setting::max_messages);
    const std::uint64_t max_messages = chance_.below(10);
    what.to.values.rules.max_messages = max_messages;
    const auto result = send_checked(1, some_layout().revision, deletes ? test::queue_deletion() : what);
    model_partition& home = model_[1];
    if (!result || (deletes && home.state != phase::live)) return;
    const auto& changed = std::get<settings_reply>(*result);
    REQUIRE((changed.problem == errc::ok) == (deletes || partitions >= home.partitions));
    if (changed.problem != errc::ok) return;
    REQUIRE(changed.layout.revision > home.revision);
    history_.push_back(changed);
    const std::size_t keyed = home.keyed == 1 && home.messages == 0 ? partitions : home.keyed;
    if (deletes)
      home = {phase::ending, changed.layout.revision, 0, 0, home.partitions, home.keyed};
    else
      home = {phase::live, changed.layout.revision, home.messages, max_messages, partitions, keyed};
  }

  void deliver_copy() {
    const settings_reply& change = some_change();
    const layout& copied = change.layout;
    const auto shard = copied.shards[chance_.below(copied.shards.size())].value;
    const auto lags = [&](shard_id other) { return model_[other.value].revision < copied.revision; };
    if (shard == 1 && std::ranges::any_of(copied.shards, lags)) return; // the home ends last
    REQUIRE(std::get<settings_reply>(send_cold(shard, 0, copy_of(change.value, copied))).problem == errc::ok);
    model_partition& m = model_[shard];
    if (copied.ending && m.revision <= copied.revision && (m.state == phase::ending || m.revision < copied.revision)) {
      m = {phase::ended, copied.revision};
      seen["ended"] += shard == 1 ? 1 : 0;
    } else if (m.revision < copied.revision) {
      seen["revived"] += m.state == phase::ended ? 1 : 0;
      m = {phase::live,          copied.revision, m.messages, change.value.rules.max_messages.value_or(0),
           copied.shards.size(), copied.keyed};
    }
  }

  void compare(std::uint16_t shard) {
    CAPTURE(shard);
    const model_partition& m = model_[shard];
    const auto real = summary(shard);
    REQUIRE(real.visible == m.messages);
    REQUIRE(real.layout_revision == m.revision);
    REQUIRE(real.partitions == m.partitions);
    REQUIRE(real.keyed == m.keyed);
    REQUIRE(real.has_settings == (m.state == phase::live));
    REQUIRE(total(shard).wide == (m.state != phase::plain));
    // No message lies outside the home's layout.
    if (shard != 1 && m.messages > 0) REQUIRE(stored(1).layout.index_of({shard}).has_value());
  }

  random chance_;
  std::map<std::uint16_t, model_partition> model_;
  std::vector<settings_reply> history_; ///< of the home's changes
};

TEST_CASE("partitions: the shards agree with the model under stale revisions and late copies") {
  for (const auto seed : test::seeds(10)) {
    CAPTURE(seed);
    layouts_world world(seed);
    for (int step = 0; step < 1500; ++step) world.step();
    for (const char* reached : {"ok", "moved", "behind", "ended", "revived"}) CHECK(world.seen[reached] > 0);
  }
}

} // namespace
} // namespace burrow::queue
