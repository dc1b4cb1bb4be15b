// Takes and followers under random interleavings of inserts, parts, failures and growth.
#include "test/cluster/routing/reads/reads_fixture.hpp"
#include "test/support/seeds.hpp"

#include <random>

namespace burrow::test {
namespace {

using namespace std::chrono_literals;

struct random_reads : reads_fixture {
  explicit random_reads(std::uint64_t seed)
      : random(seed) {
    cluster.fault_for = [this](const operation& part) -> std::optional<partitioned_cluster::fault> {
      const bool is_read_path = !std::holds_alternative<queue::configure>(part.what) &&
                                !std::holds_alternative<queue::get_settings>(part.what);
      if (!has_faults || !is_read_path || below(25) != 0) return std::nullopt;
      return partitioned_cluster::fault{};
    };
  }

  std::uint32_t below(std::size_t bound) { return static_cast<std::uint32_t>(random() % bound); }

  /// Inserts a message, runs a few parts, lets time pass, or adds a partition.
  void disturb() {
    const auto choice = below(100);
    if (choice < 25) {
      const std::string text = std::to_string(stored.size());
      put(shards[below(shards.size())], text);
      stored.insert(text);
    } else if (choice < 90) {
      for (auto steps = below(6); steps > 0; --steps) cluster.step();
    } else if (choice < 99 || shards.size() == 12) {
      cluster.pass(duration{below(60)});
    } else {
      grow_to(static_cast<std::uint8_t>(shards.size() + 1), &elsewhere);
    }
  }

  void receive(const operation_result& outcome) {
    for (const auto& text : bodies_of(outcome)) REQUIRE(received.insert(text).second);
  }

  std::mt19937_64 random;
  partitioned_cluster::dispatcher& elsewhere = cluster.add_dispatcher("b");
  std::set<std::string> stored, received;
  bool has_faults = true;
};

struct random_takes : random_reads {
  using random_reads::random_reads;

  void start_take(duration wait) {
    operation whole = claim_operation(1 + below(3), wait);
    take_in(whole).hide = 1h;
    if (below(4) == 0) take_in(whole).idempotency_key = std::to_string(random());
    open.emplace(cluster.submit(below(2) == 0 ? here : elsewhere, std::move(whole)), stored);
  }

  /// What a partition has claimed is no longer takeable, even if its result has not arrived.
  std::set<std::string> takeable() {
    std::set<std::string> out;
    for (const shard_id shard : shards)
      for (const auto& text : bodies_of(cluster.run_at(shard, list_operation(1000)))) out.insert(text);
    return out;
  }

  void collect() {
    for (auto at = open.begin(); at != open.end();) {
      const auto outcome = cluster.result_of(at->first);
      if (outcome && outcome->failed() == nullptr) {
        receive(*outcome);
        if (taken(*outcome).count == 0)
          for (const auto& text : takeable()) REQUIRE_FALSE(at->second.contains(text));
      }
      at = outcome ? open.erase(at) : std::next(at);
    }
  }

  /// Unfinished takes, each with the messages that were stored before it began.
  std::map<partitioning::request_number, std::set<std::string>> open;
};

TEST_CASE("partition takes: random polls are never falsely empty, and deliver each message once") {
  for (const auto seed : seeds(60)) {
    CAPTURE(seed);
    random_takes world{seed};
    for (int round = 0; round < 300; ++round) {
      world.disturb();
      if (world.below(5) == 0) world.start_take(duration{world.below(2) * world.below(2000)});
      world.collect();
    }
    world.has_faults = false;
    for (std::size_t left = world.takeable().size() + 1; left > 0; --left) world.start_take(20s);
    world.cluster.pass(1s);
    world.collect();
    REQUIRE(world.received == world.stored);
    world.cluster.pass(31s);
    world.collect();
    REQUIRE(world.open.empty());
    REQUIRE(world.cluster.held_parts() == 0);
  }
}

TEST_CASE("partition scans: a random follower sees each message exactly once") {
  for (const auto seed : seeds(60)) {
    CAPTURE(seed);
    random_reads world{seed};
    std::optional<partition_cursor> cursor;
    const auto next_page = [&] {
      operation whole = reads_fixture::list_operation(1 + world.below(5), cursor);
      reads_fixture::list_in(whole).bytes_max = world.below(8);
      whole.wait = duration{world.below(2) * world.below(500)};
      return world.cluster.submit(world.below(2) == 0 ? world.here : world.elsewhere, std::move(whole));
    };
    auto request = next_page();
    for (int round = 0; round < 400 || world.received != world.stored; ++round) {
      REQUIRE(round < 1000);
      world.has_faults = round < 400;
      if (world.has_faults)
        world.disturb();
      else
        world.cluster.pass(500ms);
      const auto outcome = world.cluster.result_of(request);
      if (!outcome) continue;
      if (outcome->failed() == nullptr) {
        world.receive(*outcome);
        if (outcome->cursor) cursor = outcome->cursor;
      }
      request = next_page();
    }
  }
}

} // namespace
} // namespace burrow::test
