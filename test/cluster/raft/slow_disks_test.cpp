// Groups whose disks are slow, with the default timings. A tick is 50 ms.
#include "cluster/raft/give_back.hpp"
#include "test/support/cluster/raft_group.hpp"

#include <doctest/doctest.h>

#include <array>
#include <utility>

namespace burrow::test {
namespace {

constexpr std::uint32_t never = 1'000'000;

/// Three voters, led by node 1.
struct slow_disk_group : raft_group {
  explicit slow_disk_group(std::uint64_t seed = 1)
      : raft_group({1, 2, 3}, {}, {.self = {}, .seed = seed * 100}) {
    elect(1);
    tick_all(static_cast<std::uint32_t>(seed % 7));
  }

  /// Each node's disk takes so many ticks for a sync. With 0 it stores everything at once.
  void run(std::uint32_t ticks, std::array<std::uint32_t, 3> sync_ticks) {
    for (; ticks > 0; --ticks) {
      tick_all(1);
      for (std::uint64_t n = 1; n <= 3; ++n) advance_disk(n, sync_ticks.at(n - 1));
      deliver();
    }
  }

  void advance_disk(std::uint64_t n, std::uint32_t sync_ticks) {
    auto& node = at(n);
    node.slow_disk = sync_ticks > 0;
    if (node.down) return;
    if (node.unsynced.empty()) return sync(n); // messages that wait for nothing
    auto& running = syncs.at(n - 1);
    if (running.ticks == 0) running.up_to = node.unsynced.back().ticket.number;
    if (++running.ticks >= sync_ticks) sync(n, std::exchange(running, {}).up_to);
  }

  bool has_serving_leader() { return leader() != 0 && at(leader()).applied.back().term == status(leader()).term; }

  struct running_sync {
    std::uint32_t ticks = 0;
    std::uint64_t up_to = 0; ///< the last ticket that it stores
  };
  std::array<running_sync, 3> syncs{};
};

TEST_CASE("slow disks: a leader stays if the others are slow too") {
  for (const auto disks : {std::array{22U, 22U, 22U}, {120U, 48U, 11U}, {120U, 0U, 120U}}) {
    slow_disk_group group;
    group.run(1, disks);
    for (int i = 0; i < 50; ++i) {
      group.propose(1, "a");
      group.run(7, disks);
    }
    group.run(250, disks);
    CHECK(group.leader() == 1);
    CHECK(group.status(1).term.value == 1);
    CHECK(group.at(1).applied.size() == 51);
  }
}

TEST_CASE("slow disks: a leader hands over after a second if the others are fast") {
  for (std::uint64_t seed = 1; seed <= 7; ++seed) {
    for (const auto disks : {std::array{never, 0U, 0U}, {22U, 4U, 4U}}) {
      slow_disk_group group(seed);
      group.run(1, disks);
      group.propose(1, "a");
      group.run(20, disks);
      CHECK((group.status(1).transferring || !group.status(1).leads));
      group.run(15, disks);
      CHECK(group.leader() > 1);
      CHECK(group.has_serving_leader());
    }
  }
}

TEST_CASE("slow disks: a leader hands over once the others have become fast") {
  slow_disk_group group;
  group.run(1, {never, 40, 40});
  group.propose(1, "a");
  group.run(60, {never, 40, 40});
  REQUIRE(group.leader() == 1);
  group.run(1, {never, 0, 0});
  group.propose(1, "b");
  group.run(1, {never, 0, 0});
  CHECK(group.leader() > 1);
}

TEST_CASE("slow disks: a leader whose disk is hung gives up, although the others are slow") {
  slow_disk_group group;
  group.run(1, {never, 22, 22});
  group.propose(1, "a");
  group.run(1000, {never, 22, 22});
  CHECK(group.leader() == 1);
  group.core(1).disk_hung(true);
  group.run(100, {never, 22, 22});
  CHECK(group.leader() > 1);
}

TEST_CASE("slow disks: two survivors elect a leader") {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    for (const auto disks : {std::array{0U, 22U, 22U}, {0U, 48U, 96U}, {0U, 120U, 120U}}) {
      slow_disk_group group(seed);
      group.run(1, disks);
      group.at(1).down = true;
      group.run(12 * disks[2], disks);
      CHECK(group.has_serving_leader());
    }
  }
}

TEST_CASE("slow disks: a candidate with a fast disk counts a vote that comes after its timeout") {
  slow_disk_group group;
  group.cut(3);
  group.propose(1, "a"); // so node 3 cannot win
  group.heal();
  group.at(1).down = true;
  group.run(400, {0, 0, 96});
  CHECK(group.leader() == 2);
  CHECK(group.status(2).term.value == 2);
}

TEST_CASE("slow disks: a vote does not count for a replica that has not campaigned in this term") {
  raft_group group({1, 2, 3});
  group.start_with(1, {}, 1, 1); // it has voted for itself before a restart
  group.tick(1, 20);
  group.inject(from(2, 1, 1, raft::vote_answer{false, true, {}}));
  group.inject(from(3, 1, 1, raft::vote_answer{false, true, {}}));
  CHECK_FALSE(group.status(1).leads);
}

TEST_CASE("slow disks: a transfer reaches its target") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    slow_disk_group group(seed);
    const std::array disks{48U, 96U, 48U};
    group.run(1, disks);
    REQUIRE(group.core(1).transfer({2}).ok());
    group.run(400, disks);
    CHECK(group.leader() == 2);
    CHECK(group.status(2).term.value == 2);
  }
}

TEST_CASE("slow disks: a transfer to the only slow disk does not keep the others waiting") {
  slow_disk_group group;
  group.run(1, {0, never, 0});
  REQUIRE(group.core(1).transfer({2}).ok());
  group.run(45, {0, never, 0});
  CHECK(group.has_serving_leader());
}

TEST_CASE("slow disks: after a long hang in an election, a replica does not wait as long again") {
  slow_disk_group group;
  group.run(1, {0, never, never});
  group.at(1).down = true;
  group.run(5000, {0, never, never});
  group.cut(3);
  group.run(1, {0, 0, 0}); // the vote requests are lost
  group.heal();
  group.run(260, {0, 0, 0});
  CHECK(group.has_serving_leader());
}

TEST_CASE("slow disks: a learner gives back what the only voter has lost") {
  raft_group group({1}, {2});
  group.start_with(1, {1}, 1);
  group.at(1).disk.hard.vote = raft::forgotten_vote;
  group.restart(1);
  group.start_with(2, {1, 1, 1}, 1);
  group.at(2).slow_disk = true;
  for (int i = 0; i < 10; ++i) {
    group.tick_all(19);
    group.sync(2);
  }
  CHECK(group.status(1).leads);
  CHECK(group.status(1).last.value > 3);
}

} // namespace
} // namespace burrow::test
