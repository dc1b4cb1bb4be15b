// What the leader of shard 0 sends to the other nodes of a large cluster.
#include "actors/membership/placement_actor.hpp"
#include "cluster/codec/admin_codec.hpp"
#include "cluster/placement/placement_limits.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/support/actor/actor_world.hpp"
#include "test/support/cluster/loop_transport.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

/// The node of an actor_world, which has founded a cluster.
struct founder {
  static constexpr node_id id{7};
  static constexpr hash128 cluster{1, 2};
  test::actor_world world{{.shards = 3}};
  test::loop_network network;
  std::map<node_id, std::size_t> maps_sent;
  std::vector<placement::groups_reply> pages_sent;
  caf::actor actor;

  static placement::node_entry entry_of(std::uint64_t node) {
    return {{node}, "n" + std::to_string(node), "a", "10.0.0." + std::to_string(node) + ":7700", "", "", "1"};
  }

  founder() {
    placement_options options;
    options.self = entry_of(id.value);
    options.cluster = cluster;
    options.shards = options.shards_per_tenant = 3;
    // Not host_shard: the world has started its replicas without their ids, and would replace them.
    options.supervisor = world.probe([this](const get_status& m) { caf::anon_send(world.supervisor(), m); },
                                     [this](const get_replicas& m) { caf::anon_send(world.supervisor(), m); },
                                     [](const host_shard&) {}, [](const know_version&) {});
    options.transport = network.join(id, {});
    options.table = std::make_shared<leaders>(id, std::uint16_t{3});
    options.clock = [this] { return world.now(); };
    options.keep = [](const placement::map_order&) { return true; };
    options.send = [this](node_id to, const std::string& order) {
      const auto message = codec::decode_admin(order);
      REQUIRE(message.ok());
      if (std::holds_alternative<placement::map_order>(*message)) ++maps_sent[to];
      if (const auto* const page = std::get_if<placement::groups_reply>(&*message)) pages_sent.push_back(*page);
    };
    actor = spawn_placement_actor(world.system(), std::move(options));
    world.run(3s);
  }
  ~founder() {
    caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    world.run(10ms);
  }
  founder(const founder&) = delete;
  founder& operator=(const founder&) = delete;

  void admit(std::uint64_t node) {
    placement::join_request request;
    request.self = entry_of(node);
    request.machine = queue::version_supported;
    caf::anon_send(actor, join_in{codec::encode_admin(request), "", [](const std::string&) {}});
    world.run(50ms);
  }
  void receive(std::uint64_t from, const placement::admin_message& message) {
    caf::anon_send(actor, control_order_said{{from}, 1, codec::encode_admin(message)});
    world.settle();
  }
  void receive_stale_report(std::uint64_t from) { receive(from, placement::report_order{cluster, 1, {}, {}}); }
};

} // namespace

TEST_CASE("while a cluster grows to 64 nodes, each gets each map once, however many of its reports are stale") {
  founder planner;
  constexpr std::uint64_t first = 10, last = first + limits::cluster_nodes_max - 2;
  for (std::uint64_t joiner = first; joiner <= last; ++joiner) {
    planner.admit(joiner);
    for (std::uint64_t node = first; node <= joiner; ++node) planner.receive_stale_report(node);
  }
  for (std::uint64_t node = first; node <= last; ++node) CHECK(planner.maps_sent[{node}] == last - node + 1);

  planner.maps_sent.clear();
  SUBCASE("a map that was lost is sent again once a second") {
    for (int n = 0; n < 16; ++n) {
      planner.world.run(200ms);
      planner.receive_stale_report(first);
    }
    CHECK(planner.maps_sent == std::map<node_id, std::size_t>{{{first}, 3}});
  }
  SUBCASE("or at once, over a new link") {
    caf::anon_send(planner.actor, control_link{{first}, true});
    planner.receive_stale_report(first);
    CHECK(planner.maps_sent == std::map<node_id, std::size_t>{{{first}, 1}});
  }
}

TEST_CASE("a large view is sent in pages") {
  founder planner;
  planner.admit(2);
  placement::report_order report{founder::cluster, 2, {}, {}};
  for (std::uint16_t n = 4; n <= limits::shards_max; ++n) {
    report.shards.push_back({{n}, {2}, {1}, {{{{7}, {2}}}, {}, {}}, {}, false, {}});
    for (const char zone : {'a', 'b', 'c'}) report.shards.back().votes.push_back({zone_id(64, zone), 1});
  }
  planner.receive(2, report);
  planner.receive(2, placement::groups_request{founder::cluster, 1});
  REQUIRE(planner.pages_sent.size() == 2);
  placement::view_pages receiver;
  CHECK_FALSE(receiver.add(founder::id, planner.pages_sent[0]));
  CHECK(receiver.add(founder::id, planner.pages_sent[1]).value().shards.size() == limits::shards_max + 1);
}
