#include "actors/supervision/leaderless_shards.hpp"

#include <doctest/doctest.h>

#include <string_view>
#include <vector>

using namespace burrow;
using namespace std::chrono_literals;

namespace {

/// One character for each shard: `L` if it has a leader, `-` if not, `D` if it is damaged.
std::size_t count_leaderless(leaderless_shards& tracker, duration now, std::string_view states,
                             duration sync_time = 0s) {
  std::vector<shard_status> shards;
  for (const char state : states) {
    shard_status status;
    status.shard = shard_id{static_cast<std::uint16_t>(shards.size())};
    status.running = state != 'D';
    status.replica.damaged = state == 'D';
    status.replica.leads = state == 'L';
    shards.push_back(status);
  }
  return tracker.count(shards, node_id{1}, now, sync_time);
}

} // namespace

TEST_CASE("a starting node counts leaderless shards immediately") {
  leaderless_shards tracker;
  CHECK(count_leaderless(tracker, 10ms, "--D") == 2);
  CHECK(count_leaderless(tracker, 20ms, "L-D") == 1);
  CHECK(count_leaderless(tracker, 30ms, "LLD") == 0);
}

TEST_CASE("successive leader transfers and a new replica do not count as leaderless") {
  leaderless_shards tracker;
  CHECK(count_leaderless(tracker, 1s, "LL") == 0);
  CHECK(count_leaderless(tracker, 2s, "-L") == 0);
  CHECK(count_leaderless(tracker, 3s, "L-") == 0);
  CHECK(count_leaderless(tracker, 4s, "-L-") == 0);
}

TEST_CASE("an added replica has longer to find its first leader") {
  leaderless_shards tracker;
  CHECK(count_leaderless(tracker, 1s, "") == 0);
  CHECK(count_leaderless(tracker, 2s, "--") == 0);
  CHECK(count_leaderless(tracker, 5s, "L--") == 0);
  CHECK(count_leaderless(tracker, 7s, "---") == 1);
  CHECK(count_leaderless(tracker, 8s, "") == 0);
  CHECK(count_leaderless(tracker, 10s, "-") == 0);
  CHECK(count_leaderless(tracker, 40s, "-") == 0);
  CHECK(count_leaderless(tracker, 41s, "-") == 1);
}

TEST_CASE("a shard counts as leaderless after the grace period however often it is sampled") {
  leaderless_shards tracker;
  CHECK(count_leaderless(tracker, 1s, "LL") == 0);
  CHECK(count_leaderless(tracker, 2s, "-L") == 0);
  CHECK(count_leaderless(tracker, 2500ms, "--") == 0);
  CHECK(count_leaderless(tracker, 2501ms, "--") == 1);
  CHECK(count_leaderless(tracker, 3s, "LL") == 0);
  CHECK(count_leaderless(tracker, 60s, "L-") == 1);
}

TEST_CASE("an election on slow disks does not make a node unready, but a longer outage does") {
  leaderless_shards tracker;
  CHECK(count_leaderless(tracker, 0s, "L-", 1200ms) == 1); // it has never had a leader
  CHECK(count_leaderless(tracker, 1s, "LL", 1200ms) == 0);
  CHECK(count_leaderless(tracker, 20s, "L-", 1200ms) == 0);
  CHECK(count_leaderless(tracker, 23s, "L-", 1200ms) == 1);
  CHECK(count_leaderless(tracker, 70s, "L-", 600s) == 1);
}
