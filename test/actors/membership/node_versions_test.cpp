#include "actors/membership/node_versions.hpp"

#include <doctest/doctest.h>

using namespace burrow;

namespace {

/// Three nodes that support version 5, as node 1 sees them.
struct upgraded_nodes {
  upgraded_nodes() {
    map.map.epoch = 7;
    for (std::uint64_t n = 1; n <= 3; ++n) {
      map.nodes.emplace_back().node = {n};
      auto& member = members.emplace_back();
      member.id = {n};
      member.facts.machine = 5;
    }
  }
  [[nodiscard]] bool may_finalize() const { return can_finalize(map.nodes, members, {1}, 5); }

  placement::map_order map;
  std::vector<membership::member> members;
};

} // namespace

TEST_CASE_FIXTURE(upgraded_nodes, "an upgrade can be finalized only while every node is alive and upgraded") {
  CHECK(may_finalize());
  CHECK_FALSE(can_finalize(map.nodes, members, {1}, 6));
  SUBCASE("older") { members.back().facts.machine = 4; }
  SUBCASE("suspect") { members.back().state = membership::member_state::suspect; }
  SUBCASE("never heard") { members.pop_back(); }
  CHECK_FALSE(may_finalize());
  map.nodes.back().state = placement::node_state::gone;
  CHECK(may_finalize());
}
