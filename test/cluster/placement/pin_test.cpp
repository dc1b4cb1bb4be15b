// Leaders that an operator has pinned, and node entries that follow what nodes announce.
#include "cluster/placement/announced.hpp"
#include "cluster/placement/requests.hpp"
#include "test/support/cluster/quiet_placement.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::placement;
using namespace burrow::test;

namespace {

/// Records the pin; the planner makes the transfer.
void pin_in_world(quiet_world& w, std::size_t shard, node_id to) {
  const auto steps = pin_steps(w.view(), {static_cast<std::uint16_t>(shard)}, to);
  w.map = applied(w.map, w.entries, steps).map;
}

} // namespace

TEST_CASE("any shard stays where it is pinned, and the others even the load out") {
  three w(5);
  for (std::size_t shard = 0; shard < w.groups.size(); ++shard) {
    const auto to = w.map.shards[shard].leaders.back();
    pin_in_world(w, shard, to);
    w.rest();
    CHECK(w.groups[shard].leader == to);
    CHECK(w.uneven() == "");
    CHECK(pin_steps(w.view(), {static_cast<std::uint16_t>(shard)}, to).empty());
    pin_in_world(w, shard, {});
  }
}

TEST_CASE("pins outweigh balance until they are removed") {
  three w(5);
  for (std::size_t shard = 0; shard < w.groups.size(); ++shard) pin_in_world(w, shard, w.b);
  w.rest();
  CHECK(w.led(w.b) == 6);
  CHECK(rebalance_plan(w.view()).leaders.empty());
  w.join("n4", "b");
  w.rest();
  CHECK(w.led(w.b) == 6);
  for (std::size_t shard = 0; shard < w.groups.size(); ++shard) pin_in_world(w, shard, {});
  w.rest();
  CHECK(w.uneven() == "");
  CHECK(unpin_plan(w.view(), {3}).refusal == "the leader of shard 3 is not pinned");
  CHECK(unpin_plan(w.view(), {99}).refusal == "no such shard");
}

TEST_CASE("a pin outlasts a failure and a drain of its node, and ends with the node's vote") {
  six w(5);
  const auto to = w.map.shards[3].leaders.back();
  pin_in_world(w, 3, to);
  w.rest();
  w.die(to);
  for (int second = 0; second < 60; ++second) w.turn();
  CHECK(w.groups[3].leader != to);
  w.come_back(to);
  w.rest();
  CHECK(w.groups[3].leader == to);

  w.set_state(to, node_state::draining);
  w.rest();
  CHECK(w.led(to) == 0);
  w.set_state(to, node_state::storage);
  w.rest();
  CHECK(w.groups[3].leader == to);

  w.set_state(to, node_state::leaving);
  w.rest();
  CHECK(w.held(to) == 0);
  CHECK_FALSE(w.map.shards[3].pinned);
  CHECK(pin_steps(w.view(), {3}, to).empty());
}

TEST_CASE("an entry takes the addresses that its running node announces") {
  const std::vector<node_entry> entries{{{1}, "n1", "a", "10.0.0.1:7700", "", "", "0.1.0", node_state::draining}};
  membership::member member;
  member.id = {1};
  member.life = 9;
  member.facts.name = "other";
  member.facts.cluster = "n1.example:7700";
  member.facts.http = "10.0.0.9:8080";
  member.facts.version = "0.2.0";
  const node_entry moved{{1}, "other", "a", "n1.example:7700", "10.0.0.9:8080", "", "0.2.0", node_state::draining};
  CHECK(with_announced(entries, {member}).front() == moved);
  auto namesake = moved;
  namesake.node = {2};
  CHECK(with_announced({entries.front(), namesake}, {member}).front().name == "n1");

  SUBCASE("not if it was only introduced") { member.life = 0; }
  SUBCASE("not if it is dead") { member.state = membership::member_state::dead; }
  SUBCASE("not if the address is invalid") { member.facts.cluster = "no port"; }
  CHECK(with_announced(entries, {member}) == entries);
}
