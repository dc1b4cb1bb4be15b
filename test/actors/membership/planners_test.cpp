// Whom a node tells what it leads: where shard 0 leads, or may lead.
#include "actors/membership/placement_actor.hpp"
#include "cluster/codec/admin_codec.hpp"
#include "test/support/actor/actor_world.hpp"
#include "test/support/cluster/first_map.hpp"
#include "test/support/cluster/loop_transport.hpp"

#include <doctest/doctest.h>

#include <set>

using namespace burrow;
using burrow::test::actor_world;
using namespace std::chrono_literals;

namespace {

/// Node 9 of a cluster whose metadata may be led by nodes 1 and 2.
struct reporting {
  actor_world w{{.shards = 3}};
  burrow::test::loop_network network;
  std::shared_ptr<leaders> table = std::make_shared<leaders>(node_id{9}, std::uint16_t{3});
  std::set<node_id> told;
  std::vector<std::uint64_t> sizes;                     ///< of the shards in the last report
  std::vector<std::pair<node_id, std::uint64_t>> asked; ///< for the groups of the cluster, and the question's number
  std::vector<placement::node_order> ordered;
  placement::map_order known;
  std::vector<operator_answer> answers;
  int status_requests = 0;

  caf::actor start(placement::node_state state = placement::node_state::storage) {
    table->replica_says({0}, {});
    placement_options o;
    o.self = {{9}, "n9", "a", "10.0.0.9:7700", "", "", "1"};
    o.self.state = state;
    o.cluster = {1, 2};
    o.shards = 3;
    o.known = {o.cluster, burrow::test::first_map({1}, 3), {o.self}};
    o.known.map.shards[0].voters.push_back({{2}, {2}});
    o.known.map.shards[0].leaders.push_back({2});
    o.known.map.next_replica = {3};
    o.known.nodes.push_back({{1}, "n1", "b", "10.0.0.1:7700", "", "", "1"});
    o.known.nodes.push_back({{2}, "n2", "c", "10.0.0.2:7700", "", "", "1"});
    known = o.known;
    o.supervisor = w.probe([this](const get_status&) { ++status_requests; }, [](const get_replicas&) {},
                           [](const host_shard&) {}, [](const know_version&) {});
    o.transport = network.join({9}, {});
    o.table = table;
    o.clock = [this] { return w.now(); };
    o.bytes_of = [](shard_id shard) { return std::uint64_t{1000} + shard.value; };
    o.keep = [](const placement::map_order&) { return true; };
    o.send = [this](node_id to, const std::string& order) {
      const auto read = codec::decode_admin(order);
      if (const auto* const report = read ? std::get_if<placement::report_order>(&*read) : nullptr) {
        told.insert(to);
        sizes.clear();
        for (const auto& s : report->shards) sizes.push_back(s.bytes);
      }
      const auto* const question = read ? std::get_if<placement::groups_request>(&*read) : nullptr;
      if (question != nullptr) asked.emplace_back(to, question->number);
      if (const auto* const node = read ? std::get_if<placement::node_order>(&*read) : nullptr)
        ordered.push_back(*node);
    };
    auto made = spawn_placement_actor(w.system(), std::move(o));
    w.run(10ms); // it has gone by its map
    return made;
  }

  /// An operator undoes this node's drain, and the planner sends a view of its map with that epoch.
  void undo_drain(const caf::actor& actor, std::uint64_t epoch) {
    operator_request undo;
    undo.what = operator_request::kind::undo;
    undo.node = {9};
    undo.from = w.probe([this](const operator_answer& m) { answers.push_back(m); });
    caf::anon_send(actor, undo);
    w.run(10ms);
    REQUIRE_FALSE(asked.empty());
    const placement::groups_reply view{asked.back().second, {known.cluster, epoch, {}, {}}};
    caf::anon_send(actor, control_order_said{{2}, 1, codec::encode_admin(view)});
    w.run(10ms);
  }
};

/// Also where a check has ended the test: the world waits for its actors.
struct ended_at_last {
  reporting& in;
  const caf::actor& what;
  ~ended_at_last() {
    caf::anon_send_exit(what, caf::exit_reason::user_shutdown);
    in.w.run(10ms);
  }
};

} // namespace

TEST_CASE("a node without a replica of shard 0 reports to all that may lead it, whatever it has once heard") {
  reporting r;
  const auto actor = r.start();
  r.table->heard({0}, {1}); // before leadership went to the other one, of which nobody tells this node
  caf::anon_send(actor, node_status{});
  r.w.run(10ms);
  CHECK(r.told == std::set<node_id>{{1}, {2}});
  caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
  r.w.run(10ms);
}

TEST_CASE("a leader tells how large its shard is") {
  reporting r;
  const auto actor = r.start();
  const ended_at_last end{r, actor};
  shard_status leads;
  leads.shard = {2};
  leads.running = leads.replica.leads = true;
  leads.group.members.voters.push_back({{7}, {9}});
  node_status now;
  now.shards = {leads};
  caf::anon_send(actor, now);
  r.w.run(10ms);
  CHECK(r.sizes == std::vector<std::uint64_t>{1002});
}

TEST_CASE("who leads the metadata next is asked what its dead leader did not answer") {
  reporting r;
  const auto actor = r.start();
  const ended_at_last end{r, actor};
  const std::vector<node_id> holders{{9}, {1}, {2}};
  r.table->held_by({0}, holders);
  r.table->replica_says({0}, {1});
  std::vector<cluster_groups> seen;
  const auto asker = r.w.probe([&](const cluster_groups& m) { seen.push_back(m); });
  caf::anon_send(actor, get_cluster{asker});
  r.w.run(10ms);
  REQUIRE(r.asked.size() == 1);
  const auto number = r.asked[0].second;
  CHECK(r.asked[0].first == node_id{1});
  r.table->replica_says({0}, {2}); // node 1 is dead
  r.w.run(250ms);
  REQUIRE(r.asked.size() > 1);
  CHECK(r.asked.back() == std::pair{node_id{2}, number});
  const hash128 cluster{1, 2};
  const placement::groups_reply reply{number, {cluster, 1, {}, {}}};
  caf::anon_send(actor, control_order_said{{2}, 1, codec::encode_admin(reply)});
  r.w.run(10ms);
  REQUIRE(seen.size() == 1);
  CHECK(seen[0].whole);
  const auto before = r.asked.size();
  r.w.run(5s);
  CHECK(r.asked.size() == before);
}

TEST_CASE("an operator's order is repeated until the map shows it, and only then confirmed") {
  reporting r;
  const auto actor = r.start(placement::node_state::draining);
  const ended_at_last end{r, actor};
  r.undo_drain(actor, r.known.map.epoch);
  REQUIRE_FALSE(r.ordered.empty());
  r.ordered.clear(); // lost
  r.w.run(500ms);
  CHECK_FALSE(r.ordered.empty());
  CHECK(r.answers.empty());

  SUBCASE("the leader of shard 0 carries it out") {
    ++r.known.map.epoch;
    r.known.nodes[0].state = placement::node_state::storage;
    caf::anon_send(actor, control_order_said{{2}, 1, codec::encode_admin(r.known)});
    r.w.run(10ms);
    REQUIRE(r.answers.size() == 1);
    CHECK(r.answers[0].begun);
  }
  SUBCASE("it never arrives") {
    r.w.run(4s);
    REQUIRE(r.answers.size() == 1);
    CHECK_FALSE(r.answers[0].begun);
    CHECK(r.answers[0].problem == errc::unknown_outcome);
  }
  r.ordered.clear();
  r.w.run(5s);
  CHECK(r.ordered.empty());
}

TEST_CASE("a node that has missed a map confirms no order") {
  reporting r;
  const auto actor = r.start();
  const ended_at_last end{r, actor};
  r.undo_drain(actor, r.known.map.epoch + 1);
  REQUIRE(r.answers.size() == 1);
  CHECK_FALSE(r.answers[0].begun);
  CHECK(r.answers[0].problem == errc::not_leader);
}

TEST_CASE("nodes do not wait for their next tick after shard 0 has moved") {
  reporting r;
  const auto actor = r.start();
  const ended_at_last end{r, actor};
  const auto before = r.status_requests;
  SUBCASE("the new leader publishes the map") {
    caf::anon_send(actor, control_order_said{{2}, 1, codec::encode_admin(r.known)});
  }
  SUBCASE("this node is the new leader, and is asked for a view") {
    r.table->replica_says({0}, {9});
    caf::anon_send(actor,
                   control_order_said{{2}, 1, codec::encode_admin(placement::groups_request{r.known.cluster, 1})});
  }
  r.w.run(10ms);
  CHECK(r.status_requests == before + 1);
}
