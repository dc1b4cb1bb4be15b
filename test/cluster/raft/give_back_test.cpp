// A single voter has lost what it had synced. Its learners may have it still, and give it back.
#include "cluster/raft/give_back.hpp"
#include "test/support/cluster/raft_group.hpp"

#include <doctest/doctest.h>

using namespace burrow;
using namespace burrow::test;

namespace {

/// The disk of node 1 ends at this entry again, and so does all that it ever applied.
void forget_after(raft_group& g, log_index last) {
  auto& x = g.at(1);
  const auto later = [&](const raft::entry& e) { return e.index > last; };
  std::erase_if(x.log, later);
  std::erase_if(x.applied, later);
  x.disk.hard = {x.log.back().term, raft::forgotten_vote};
  g.restart(1);
}

std::vector<std::string> commands(const raft_group::node& n) {
  std::vector<std::string> out;
  for (const auto& e : n.applied)
    if (e.kind == raft::entry_kind::command) out.emplace_back(e.payload.command.view());
  return out;
}

} // namespace

TEST_CASE("a single voter that has lost writes gets back what a learner has, and leads again") {
  raft_group g({1}, {2});
  g.tick_all(60);
  REQUIRE(g.status(1).leads);
  const auto kept = g.propose(1, "a");
  for (const auto* const what : {"b", "c", "d"}) g.propose(1, what);
  g.tick_all(4);
  REQUIRE(commands(g.at(2)).size() == 4);
  forget_after(g, kept);
  g.tick_all(200);
  CHECK(g.status(1).leads);
  CHECK(commands(g.at(1)) == std::vector<std::string>{"a", "b", "c", "d"});
  g.propose(1, "e");
  g.tick_all(4);
  CHECK(commands(g.at(2)) == commands(g.at(1)));
}

TEST_CASE("of several learners the one that has most gives back, whoever is heard first") {
  for (const std::uint64_t less : {2, 3}) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      raft::raft_options o;
      o.seed = seed * 100;
      raft_group g({1}, {2, 3}, o);
      g.tick_all(60);
      REQUIRE(g.status(1).leads);
      const auto kept = g.propose(1, "a");
      g.propose(1, "b");
      g.tick_all(4);
      g.cut(less);
      g.propose(1, "c");
      g.tick_all(4);
      g.heal();
      forget_after(g, kept);
      g.tick_all(400);
      REQUIRE(g.status(1).leads);
      for (const std::uint64_t n : {1, 2, 3}) CHECK(commands(g.at(n)) == std::vector<std::string>{"a", "b", "c"});
    }
  }
}

TEST_CASE("a single voter that has lost writes does not lead while a learner is silent") {
  raft_group g({1}, {2});
  g.tick_all(60);
  const auto kept = g.propose(1, "a");
  g.propose(1, "b");
  g.tick_all(4);
  forget_after(g, kept);
  g.cut(2);
  g.tick_all(400);
  CHECK_FALSE(g.status(1).leads);
  g.heal();
  g.tick_all(200);
  CHECK(g.status(1).leads);
  CHECK(commands(g.at(1)).size() == 2);
}

TEST_CASE("learners give back the change that made them voters") {
  for (const bool both_have_it : {true, false}) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      CAPTURE(both_have_it);
      CAPTURE(seed);
      raft::raft_options o;
      o.seed = seed * 100;
      raft_group g({1}, {2, 3}, o);
      g.tick_all(60);
      const auto kept = g.propose(1, "a");
      g.propose(1, "b");
      g.tick_all(4);
      REQUIRE(g.core(1).change({{raft_group::member(1), raft_group::member(2), raft_group::member(3)}, {}}).ok());
      for (const std::uint64_t n : {2, 3}) g.cut_between(n, 1);
      if (!both_have_it) g.cut(3);
      g.drain(1);
      g.deliver();
      REQUIRE_FALSE(g.core(2).config().leaving.empty());
      g.heal();
      forget_after(g, kept);
      REQUIRE(g.core(1).config().voters.size() == 1);
      g.tick_all(400);
      REQUIRE(g.leader() != 0);
      for (const std::uint64_t n : {1, 2, 3}) CHECK(commands(g.at(n)) == std::vector<std::string>{"a", "b"});
    }
  }
}
