// Who leads which shard, as far as a node knows: what counts more, and what is forgotten.
#include "actors/common/leaders.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

constexpr node_id me{1}, two{2}, three{3};
constexpr shard_id led_shard{5};

} // namespace

TEST_CASE("a node leads everything until it is told otherwise, and nothing that there is not") {
  leaders table(me, 8);
  CHECK(table.leads_here({0}));
  CHECK(table.leads_here({8}));
  CHECK(table.held_here({8}));
  CHECK(table.leader_of({9}).value == 0);
  CHECK_FALSE(table.leads_here({9}));
  CHECK(table.whom_to_ask({9}, 0).value == 0);
  table.replica_says({9}, two);
  table.held_by({9}, {});
}

TEST_CASE("what the own replica says counts more than what was heard, unless it is nobody") {
  leaders table(me, 8);
  table.replica_says(led_shard, two);
  table.heard(led_shard, three);
  CHECK(table.leader_of(led_shard) == two);
  table.replica_says(led_shard, {});
  CHECK(table.leader_of(led_shard).value == 0); // what was heard before is older
  table.heard(led_shard, three);
  CHECK(table.leader_of(led_shard) == three);
  table.heard(led_shard, me); // only the own replica knows that
  CHECK(table.leader_of(led_shard) == three);
}

TEST_CASE("what was heard of a node that is gone, or denies it, is forgotten") {
  leaders table(me, 8);
  table.replica_says(led_shard, {});
  table.heard(led_shard, two);
  table.denied(led_shard, three);
  CHECK(table.leader_of(led_shard) == two);
  table.denied(led_shard, two);
  CHECK(table.leader_of(led_shard).value == 0);
  table.heard(led_shard, two);
  table.gone(two);
  CHECK(table.leader_of(led_shard).value == 0);
}

TEST_CASE("while nobody is known the nodes that hold a shard are asked in turn, but never this one") {
  leaders table(me, 8);
  table.replica_says(led_shard, {});
  const node_id nodes[] = {me, two, three};
  table.held_by(led_shard, nodes);
  CHECK(table.held_here(led_shard));
  CHECK(table.whom_to_ask(led_shard, 0) != table.whom_to_ask(led_shard, 1));
  for (std::size_t i = 0; i < 4; ++i) CHECK(table.whom_to_ask(led_shard, i) != me);
  for (std::size_t i = 0; i < 4; ++i) CHECK(table.another_holder(led_shard, two, i) == three);
  table.heard(led_shard, three);
  CHECK(table.whom_to_ask(led_shard, 0) == three);
  table.held_by(led_shard, std::span(nodes).first(1));
  table.gone(three);
  CHECK(table.whom_to_ask(led_shard, 0).value == 0);
}

TEST_CASE("the zone's replica is this node if possible, and none if the leader is in the zone") {
  leaders table({1}, 3);
  CHECK(table.zone_replica({2}, {9}) == node_id{});
  const std::vector<node_id> voters{{4}, {1}};
  table.set_zone_voters({2}, voters);
  CHECK(table.zone_replica({2}, {9}) == node_id{1});
  CHECK(table.zone_replica({2}, {4}) == node_id{});
  CHECK(table.zone_replica({7}, {9}) == node_id{});
  table.set_zone_voters({2}, std::span(voters).first(1));
  CHECK(table.zone_replica({2}, {9}) == node_id{4});
}
