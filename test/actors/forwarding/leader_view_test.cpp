#include "actors/dispatch/leader_view.hpp"
#include "test/support/actor/actor_world.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

TEST_CASE("leader view: of a shard that is held elsewhere, the map counts unless a response is recent") {
  actor_world w({.tree = false});
  const node_id self{1}, neighbour{2}, distant{3};
  const shard_id shard{1};
  const auto table = std::make_shared<leaders>(self, 1);
  table->set_zones({{self, "a"}, {neighbour, "a"}, {distant, "b"}});
  table->held_by(shard, std::vector{neighbour, distant});
  table->replica_says(shard, {});
  leader_view view{std::make_shared<forward_net>(table, "a", nullptr), w.system().clock()};
  CHECK(view.leader_of(shard).node == node_id{});

  table->set_preferred_leader(shard, neighbour);
  CHECK(view.leader_of(shard).zone == "a");
  table->heard(shard, distant);
  view.note_result(shard);
  CHECK(view.leader_of(shard).zone == "b");
  w.run(leader_view::response_valid_for);
  CHECK(view.leader_of(shard).node == neighbour);

  table->held_by(shard, std::vector{self, distant});
  CHECK(view.leader_of(shard).node == distant);
}

} // namespace burrow::test
