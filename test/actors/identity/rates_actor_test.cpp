// Three nodes that share the rates of accounts: what one uses the others lack, and nobody speaks without need.
#include "actors/identity/rates_actor.hpp"
#include "test/support/actor/actor_world.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using burrow::test::actor_world;
using namespace std::chrono_literals;

namespace {

struct rated_cluster {
  actor_world w{{.tree = false}};
  struct one {
    std::shared_ptr<rate_keeper> rates;
    caf::actor actor;
  };
  std::array<one, 3> nodes;
  std::size_t sent = 0;
  identity::rate_bounds most{1000, 0};

  rated_cluster() {
    auto members = std::make_shared<std::vector<membership::member>>();
    for (std::uint64_t n = 1; n <= nodes.size(); ++n) {
      membership::member m;
      m.id = {n};
      members->push_back(std::move(m));
    }
    for (std::uint64_t n = 1; n <= nodes.size(); ++n) {
      auto& node = nodes[n - 1];
      node.rates = std::make_shared<rate_keeper>(most, [this] { return w.now(); });
      node.actor = spawn_rates_actor(
          w.system(), {{n}, node.rates, [this, n](node_id to, std::string bytes) {
                         ++sent;
                         caf::anon_send(nodes[to.value - 1].actor, control_order_said{{n}, rates_order_kind, bytes});
                       }});
      w.keep(node.actor);
      caf::anon_send(node.actor, members_changed{members});
    }
    w.settle();
  }
  /// So many of 100 requests a tick of 50 ms, at these nodes.
  std::size_t load(std::initializer_list<std::size_t> at, int ticks) {
    std::size_t admitted = 0;
    for (; ticks > 0; --ticks) {
      for (const auto n : at)
        for (int i = 0; i < 100; ++i) admitted += nodes[n].rates->admit("shop", most, 0).refused ? 0 : 1;
      w.run(50ms);
    }
    return admitted;
  }
};

} // namespace

TEST_CASE("nodes share the rate of an account by use") {
  rated_cluster f;
  CHECK(f.load({0, 1, 2}, 100) <= 6000);
  const auto evenly = f.load({0, 1, 2}, 200), alone = f.load({1}, 200);
  CHECK(evenly == doctest::Approx(10'000).epsilon(0.05));
  CHECK(alone == doctest::Approx(10'000).epsilon(0.05));
  CHECK(f.nodes[2].rates->used("shop", f.most)[0] == doctest::Approx(1000).epsilon(0.3));
}

TEST_CASE("nodes tell of rates only while there is something to tell") {
  rated_cluster f;
  f.w.run(10s);
  CHECK(f.sent == 0);
  f.load({0}, 1);
  f.w.run(1s);
  const auto told = f.sent;
  CHECK(told >= 2);
  f.w.run(60s);
  CHECK(f.sent == told);
}
