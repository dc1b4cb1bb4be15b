// Random clusters under the planner. A failure names its seed: BURROW_SEED=N runs that one alone,
// BURROW_SEEDS=N as many from there on.
#include "cluster/placement/requests.hpp"
#include "test/support/cluster/placement_world.hpp"
#include "test/support/seeds.hpp"

#include <doctest/doctest.h>


using namespace burrow;
using namespace burrow::placement;
using burrow::test::placement_world;
using namespace std::chrono_literals;

namespace {

/// Everybody is there and takes part again, but those that are to leave.
void calm(placement_world& w) {
  w.set_faults(false);
  for (const auto& e : std::vector<node_entry>(w.entries)) {
    if (e.state == node_state::gone) continue;
    if (!w.nodes[e.node].up) w.come_back(e.node);
    if (e.state == node_state::draining) w.set_state(e.node, node_state::storage);
  }
}

std::size_t staying(const placement_world& w) {
  return static_cast<std::size_t>(std::count_if(w.entries.begin(), w.entries.end(), [](const auto& e) {
    return e.state == node_state::storage;
  }));
}

std::string run(std::uint64_t seed) {
  placement_world w({seed, static_cast<std::uint16_t>(3 + seed % 14), true});
  burrow::random chance(seed ^ 0xabcdef);
  for (int n = 0; n < 60 && w.broken().empty(); ++n) {
    w.random_event();
    for (auto turns = chance.below(40); turns-- > 0 && w.broken().empty();) {
      w.turn(duration(
          static_cast<std::int64_t>(chance.chance(20) ? chance.between(60'000, 900'000) : chance.between(200, 3'000))));
    }
  }
  if (!w.broken().empty()) return w.broken();
  calm(w);
  const bool settled = w.settle(120s, 1h);
  if (!w.broken().empty()) return w.broken();
  if (!settled) return "it never comes to rest";
  for (const auto& e : w.entries) {
    if (e.state == node_state::leaving) return e.name + " is never empty";
  }
  return staying(w) >= 3 ? w.uneven() : "";
}

/// Each shard's requests come from one zone, from two equally, or from nowhere.
void shift_traffic(placement_world& w, burrow::random& chance) {
  const auto zone = [&] { return zone_id(1, static_cast<char>('a' + chance.below(4))); };
  for (std::size_t shard = 1; shard < w.groups.size(); ++shard) {
    if (!chance.chance(300)) continue;
    auto& rates = w.groups[shard].traffic.emplace();
    for (auto n = chance.below(3); n > 0; --n) rates[zone()] = 6;
  }
}

/// Why a shard whose requests all come from one of its voters' zones is not led there, or "".
std::string led_elsewhere(const placement_world& w) {
  for (std::size_t shard = 1; shard < w.groups.size(); ++shard) {
    const auto& group = w.groups[shard];
    if (!group.traffic || group.traffic->size() != 1) continue;
    const auto& zone = group.traffic->begin()->first;
    if (vote_context_of(group.config.voters, w.entries).voter_zones.contains(zone) && w.leader_zone(shard) != zone)
      return "shard " + std::to_string(shard) + " is not led in zone " + zone;
  }
  return "";
}

std::string run_with_traffic(std::uint64_t seed, std::size_t& zone_changes) {
  placement_world w({seed, static_cast<std::uint16_t>(3 + seed % 6), true});
  burrow::random chance(seed ^ 0xfedcba);
  w.join("b1", "b");
  w.join("c1", "c");
  for (int n = 0; n < 30 && w.broken().empty(); ++n) {
    w.random_event();
    shift_traffic(w, chance);
    for (auto turns = chance.below(60); turns-- > 0;)
      w.turn(duration(static_cast<std::int64_t>(chance.between(1'000, 4'000))));
  }
  calm(w);
  // Longer than a preferred zone takes to expire.
  const bool settled = w.settle(11min, 2h);
  zone_changes += w.zone_changes;
  if (!w.broken().empty()) return w.broken();
  return settled ? led_elsewhere(w) : "it never comes to rest";
}

} // namespace

TEST_CASE("placement simulation: leaders follow shifting traffic safely, and rest when it is steady") {
  std::size_t zone_changes = 0;
  for (const auto seed : burrow::test::seeds(20)) {
    INFO("BURROW_SEED=", seed);
    REQUIRE(run_with_traffic(seed, zone_changes) == "");
  }
  CHECK(zone_changes > 0);
}

TEST_CASE("placement simulation: whatever happens to nodes, voters are safe and in the end all is even") {
  for (const auto seed : burrow::test::seeds(60)) {
    INFO("BURROW_SEED=", seed);
    const auto what = run(seed);
    REQUIRE(what == "");
  }
}
