// How the planner gives a shard a preferred zone and takes it away, with real vote counters at the leaders.
#include "cluster/placement/requests.hpp"
#include "cluster/placement/preferred_zone.hpp"
#include "test/support/cluster/quiet_placement.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::placement;
using namespace burrow::test;
using namespace std::chrono_literals;

namespace {

/// Six nodes in three zones, and a shard that is not led in zone b.
struct zone_fixture : six {
  std::size_t shard = 1;

  zone_fixture()
      : six(23) {
    while (leader_zone(shard) == "b") ++shard;
  }
  void run(std::chrono::seconds time) {
    for (auto left = time; left > 0s; --left) turn();
    CHECK(broken() == "");
  }
  void send(zone_rates rates) { groups[shard].traffic = std::move(rates); }
  [[nodiscard]] zone_id preferred() const { return preferred_zone(map.shards[shard], entries); }
  [[nodiscard]] node_id voter_in(const zone_id& zone) const {
    const auto& all = map.shards[shard].leaders;
    return *std::ranges::find_if(all, [&](node_id node) { return find(entries, node)->zone == zone; });
  }
  void pin(node_id to) { map = applied(map, entries, pin_steps(view(), {static_cast<std::uint16_t>(shard)}, to)).map; }
};

} // namespace

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: three won windows move the leader once, and the others even out") {
  const auto term_before = groups[shard].term.value;
  send({{"b", 12}});
  run(30s);
  CHECK(preferred() == "");
  run(5s);
  CHECK(leader_zone(shard) == "b");
  CHECK(reason_to_lead(map.shards[shard], groups[shard].leader) == leader_reason::traffic);
  run(20min);
  CHECK(groups[shard].term.value == term_before + 1);
  CHECK(zone_changes == 1);
  CHECK(uneven() == "");
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: the first winners do not push away shards that are still voting") {
  std::vector<std::uint64_t> terms;
  for (const auto& group : groups) terms.push_back(group.term.value);
  for (std::size_t first : {0U, 1U}) {
    for (std::size_t n = first; n < groups.size(); n += 2) groups[n].traffic = {{"b", 12}};
    run(10s);
  }
  run(40s);
  for (std::size_t n = 0; n < groups.size(); ++n) {
    CAPTURE(n);
    CHECK(leader_zone(n) == "b");
    CHECK(groups[n].term.value <= terms[n] + 1);
  }
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: shifting and evenly split traffic moves nothing") {
  const auto before = transfers;
  for (int n = 0; n < 60; ++n) {
    send({{n % 2 == 0 ? "b" : "c", 30}});
    run(7s);
  }
  send({{"b", 30}, {"c", 30}});
  run(5min);
  CHECK(transfers == before);
  CHECK(zone_changes == 0);
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: it changes at most once in two minutes") {
  send({{"b", 12}});
  run(35s);
  send({{"c", 12}});
  run(110s);
  CHECK(leader_zone(shard) == "b");
  run(10s);
  CHECK(leader_zone(shard) == "c");
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: it expires after ten minutes below half of the votes") {
  send({{"b", 12}});
  run(35s);
  send({{"b", 1}, {"c", 1}});
  run(20min);
  CHECK(preferred() == "b");
  send({});
  run(9min);
  CHECK(preferred() == "b");
  run(2min);
  CHECK(preferred() == "");
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: it waits for a voter that is down or draining") {
  const auto voter = voter_in("b");
  SUBCASE("down") { die(voter); }
  SUBCASE("draining") { set_state(voter, node_state::draining); }
  send({{"b", 12}});
  run(3min);
  CHECK(preferred() == "");
  come_back(voter);
  set_state(voter, node_state::storage);
  run(1min);
  CHECK(groups[shard].leader == voter);
  set_state(voter, node_state::draining);
  run(10s);
  CHECK(preferred() == "b");
  CHECK(reason_to_lead(map.shards[shard], groups[shard].leader) == leader_reason::fallback);
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: it outlasts its voter, but not its zone") {
  send({{"b", 12}});
  run(35s);
  const auto first = voter_in("b");
  set_state(first, node_state::leaving);
  rest();
  CHECK(leader_zone(shard) == "b");
  CHECK(groups[shard].leader != first);
  CHECK(zone_changes == 1);
  set_state(voter_in("b"), node_state::leaving);
  rest();
  CHECK(preferred() == "");
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: a pin overrides it") {
  send({{"b", 12}});
  run(35s);
  pin(voter_in("c"));
  run(5min);
  CHECK(preferred() == "");
  CHECK(leader_zone(shard) == "c");
  CHECK(reason_to_lead(map.shards[shard], groups[shard].leader) == leader_reason::pin);
  pin({});
  run(5s);
  CHECK(leader_zone(shard) == "b");
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: balancing moves shards without traffic first") {
  std::map<std::size_t, node_id> busy;
  for (auto n = groups.size() - 6; n < groups.size(); ++n) {
    groups[n].traffic = zone_rates{{"a", 3}, {"b", 3}, {"c", 3}};
    busy[n] = groups[n].leader;
  }
  const auto before = transfers;
  for (std::size_t n = 1; n <= 4; ++n) groups[n].traffic = zone_rates{{leader_zone(n) == "b" ? "c" : "b", 12}};
  run(1min);
  CHECK(transfers > before + 4);
  CHECK(uneven() == "");
  for (const auto& one : busy) CHECK(groups[one.first].leader == one.second);
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: a node that starts does not change the existing ones at once") {
  send({{"b", 12}});
  run(35s);
  zone_history restarted;
  CHECK(restarted.observe(map, entries, now).empty());
  CHECK(restarted.recent(now + 119s) == std::vector<shard_id>{{static_cast<std::uint16_t>(shard)}});
  CHECK(restarted.recent(now + 120s).empty());
  pin(voter_in("c"));
  step_lines lines;
  lines.add(restarted.observe(map, entries, now), entries, now);
  CHECK(lines.due(now + 1s) == std::vector{"shard " + std::to_string(shard) + ": no preferred zone any more"});
}

TEST_CASE_FIXTURE(zone_fixture, "preferred zone: what keeps a queue's leader out of its zone") {
  join("n7", "d");
  const auto obstacle = [&](const zone_id& zone, bool voted, std::uint32_t wins) {
    return obstacle_to({{"acme", "jobs"}, zone, voted}, map.shards[shard], entries, {{zone, 50, wins, 0, true}});
  };
  CHECK(obstacle("nowhere", false, 0) == zone_obstacle::no_node);
  CHECK(obstacle("d", false, 0) == zone_obstacle::no_voter);
  CHECK(obstacle(leader_zone(shard), true, 0) == zone_obstacle::none);
  CHECK(obstacle("b", true, 0) == zone_obstacle::outvoted);
  CHECK(obstacle("b", true, 1) == zone_obstacle::none);
  CHECK(obstacle("b", false, 0) == zone_obstacle::none);
  pin(groups[shard].leader);
  CHECK(obstacle("b", true, 1) == zone_obstacle::pinned);
}
