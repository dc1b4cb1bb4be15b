// Two of three zones lost for good: whatever the third one holds comes out again, in a cluster that the lost nodes have
// no part in and that grows back to three voters.
#include "cluster/codec/admin_codec.hpp"
#include "cluster/codec/log_codec.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/replica/recovery/offline.hpp"
#include "cluster/replica/recovery/recover.hpp"
#include "cluster/replica/recovery/repair.hpp"
#include "cluster/storage/keys.hpp"
#include "test/support/cluster/replica_group.hpp"

#include <doctest/doctest.h>

#include <set>

using namespace burrow;
using namespace burrow::test;
using namespace std::chrono_literals;

namespace {

const hash128 old_cluster{1, 2};

placement::survivor survivor_on(std::uint64_t n, const store& disk) {
  placement::survivor out{old_cluster, 1, 1, {}, 7, {100}, {}};
  out.self = {{n}, "n" + std::to_string(n), "z" + std::to_string(n), "127.0.0.1:7700", "", "", "", {}};
  auto held = held_copies(disk, 1);
  REQUIRE(held.ok());
  out.copies = std::move(held).value();
  return out;
}

void remove_message(replica_group& g, const std::string& name) {
  const auto n = g.leader();
  REQUIRE(n != 0);
  g.propose(n, {{"acme", "jobs"}, {}, queue::remove{{{name, {}}}}});
  g.run(200ms);
}

std::map<std::string, std::string> messages_at(replica_group& g, std::uint64_t n) {
  queue::list_messages all;
  all.limit = 1000;
  const auto from = g.ask(n, {{"acme", "jobs"}, all});
  g.run(1s);
  REQUIRE(g.at(n).answers.contains(from));
  const auto& answer = g.at(n).answers.at(from);
  REQUIRE(answer.outcome.ok());
  std::map<std::string, std::string> out;
  const auto& items = std::get<queue::messages_answer>(*answer.outcome).items;
  REQUIRE(items.size() == answer.bodies.size());
  for (std::size_t i = 0; i < items.size(); ++i) out[items[i].name] = answer.bodies[i].view();
  return out;
}

/// Random work on three voters. The last one is cut off on the way, and may come back for a while and hear only a part.
struct lived {
  std::set<std::string> at_all; ///< what every node had when the last one was cut off
  std::set<std::string> all;
  std::set<std::string> removed_later;
};
lived live(replica_group& g, std::uint64_t last, burrow::random& chance) {
  lived out;
  std::uint64_t number = 0;
  const auto put = [&] {
    auto name = "m" + std::to_string(++number);
    const auto* const reply = g.put(name, "body of " + name);
    REQUIRE(reply != nullptr);
    REQUIRE(reply->outcome.ok());
    out.all.insert(name);
    return name;
  };
  for (std::uint64_t i = 0, n = 3 + chance.below(20); i < n; ++i) {
    out.at_all.insert(put());
    if (chance.below(4) == 0) {
      const auto gone = *std::next(out.at_all.begin(), static_cast<std::ptrdiff_t>(chance.below(out.at_all.size())));
      remove_message(g, gone);
      out.at_all.erase(gone);
    }
  }
  g.run(2s);
  g.at(last).cut = true;
  for (std::uint64_t i = 0, n = chance.below(20); i < n; ++i) {
    const auto name = put();
    if (chance.below(2) == 0) remove_message(g, name);
    if (chance.below(4) == 0 && !out.at_all.empty()) {
      remove_message(g, *out.at_all.begin());
      out.removed_later.insert(*out.at_all.begin());
      out.at_all.erase(out.at_all.begin());
    }
  }
  if (chance.below(2) == 0) {
    auto left = std::make_shared<std::uint64_t>(chance.below(12));
    g.at(last).hears = [left](const peer_content&) { return *left > 0 && (*left)-- > 0; };
    g.at(last).cut = false;
    g.run(1s);
    g.at(last).hears = nullptr;
  }
  return out;
}

} // namespace

TEST_CASE("whichever two zones are lost, all that the third holds comes out again, and it grows back to three voters") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    for (std::uint64_t left = 1; left <= 3; ++left) {
      CAPTURE(seed);
      CAPTURE(left);
      burrow::random chance(seed * 10 + left);
      replica_options o;
      if (chance.below(2) == 0) o.bounds.read_back_bytes = 200; // many small pieces for who is behind
      replica_group g(5, 3, o);
      g.stop(4);
      g.stop(5);
      const auto was = live(g, left, chance);
      for (std::uint64_t n = 1; n <= 3; ++n) g.stop(n);

      auto& disk = g.at(left).disk;
      const auto plan = placement::plan_recovery({survivor_on(left, disk)});
      REQUIRE(plan.ok());
      CHECK(plan->cluster != old_cluster);
      CHECK(plan->lost() == std::vector<shard_id>{{0}});
      const auto done = recover_store(disk, {left}, *plan);
      REQUIRE(done.ok());
      CHECK(done->damaged.empty());
      CHECK(!*find_damage(disk, {1}));

      // The lost nodes come back and know nothing of it.
      g.at(left).cut = false;
      for (std::uint64_t n = 1; n <= 3; ++n) g.start(n);
      g.run(5s);
      REQUIRE(g.subject(left).status().leads);
      CHECK(g.subject(left).members().voters == std::vector{plan->by_shard[1].voter});
      const auto found = messages_at(g, left);
      for (const auto& name : was.at_all) CHECK_MESSAGE(found.contains(name), name);
      for (const auto& [name, body] : found) {
        CHECK(was.all.contains(name));
        CHECK(body == "body of " + name);
      }

      // New nodes take the place of the lost ones.
      for (std::uint64_t n = 1; n <= 3; ++n)
        if (n != left) g.stop(n);
      g.start(4);
      g.start(5);
      const auto self = plan->by_shard[1].voter, four = replica_group::member(4), five = replica_group::member(5);
      REQUIRE(g.subject(left).change(g.now(g.at(left)), {{self}, {four, five}}).ok());
      g.run(5s);
      REQUIRE(g.subject(left).change(g.now(g.at(left)), {{self, four, five}, {}}).ok());
      g.run(5s);
      g.stop(left);
      const auto next = g.leader();
      REQUIRE(next >= 4);
      CHECK(messages_at(g, next) == found);
    }
  }
}

TEST_CASE("of two survivors the one with more goes on, and the other is caught up") {
  replica_group g(3, 3);
  g.put("one", "body of one");
  g.run(1s);
  const std::uint64_t behind = g.leader() == 1 ? 2 : 1, ahead = 3 - behind;
  g.at(behind).cut = true;
  g.put("two", "body of two");
  g.run(1s);
  for (std::uint64_t n = 1; n <= 3; ++n) g.stop(n);
  g.at(behind).cut = false;
  const auto a = survivor_on(1, g.at(1).disk), b = survivor_on(2, g.at(2).disk);
  const auto plan = placement::plan_recovery({a, b});
  REQUIRE(plan.ok());
  CHECK(placement::plan_recovery({b, a})->cluster == plan->cluster);
  const auto& shard = plan->by_shard[1];
  REQUIRE(shard.voter.node.value == ahead);
  REQUIRE(shard.behind.size() == 1);
  for (std::uint64_t n = 1; n <= 2; ++n) REQUIRE(recover_store(g.at(n).disk, {n}, *plan).ok());
  for (std::uint64_t n = 1; n <= 2; ++n) g.start(n);
  g.run(2s);
  REQUIRE(g.subject(ahead).status().leads);
  REQUIRE(g.subject(ahead).change(g.now(g.at(ahead)), {{shard.voter}, shard.behind}).ok());
  g.run(5s);
  CHECK(messages_at(g, ahead).size() == 2);
  CHECK(g.subject(behind).status().applied == g.subject(ahead).status().applied);
  CHECK(g.subject(behind).status().state_hash == g.subject(ahead).status().state_hash);
}

TEST_CASE("the metadata shard gets the map of the new cluster, and forgets the lost nodes") {
  memory_store disk{{}};
  const auto put = [](const std::string& key, const std::string& value) {
    return queue::command{{}, {}, queue::registry_put{key, value}};
  };
  {
    offline_replica shard(disk, {0}, {1});
    REQUIRE(shard.start().ok());
    REQUIRE(shard.run(put("placement/map", "of the past")).ok());
    REQUIRE(shard.run(put(placement::node_key({2}), "lost")).ok());
    REQUIRE(shard.run(put("seal/1", "secret")).ok());
    REQUIRE(shard.finish().ok());
  }
  const auto plan = placement::plan_recovery({survivor_on(1, disk)});
  REQUIRE(plan.ok());
  CHECK(plan->lost() == std::vector<shard_id>{{1}});
  for (int round = 0; round < 2; ++round) { // begun again after a crash it comes to the same
    REQUIRE(recover_store(disk, {1}, *plan).ok());
    offline_replica shard(disk, {0}, {1});
    REQUIRE(shard.start().ok());
    const auto known = shard.ask({{}, queue::registry_get{""}});
    REQUIRE(known.ok());
    const auto& items = std::get<queue::registry_answer>(*known).items;
    const std::map<std::string, std::string> found(items.begin(), items.end());
    CHECK(found.size() == 3);
    CHECK(codec::decode_map(found.at("placement/map")).value() == plan->map);
    CHECK(codec::decode_node_entry(found.at(placement::node_key({1}))).value() == plan->nodes.at(0));
    CHECK(found.at("seal/1") == "secret");
  }
  const auto who = disk.get(family::raft_state, keys::node_wide("node"), read_tier::disk);
  CHECK(codec::decode_node(who->value)->cluster == plan->cluster);
}
