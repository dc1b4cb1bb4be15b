// Three nodes in three zones. Node i leads shard i + 1, and `jobs` can be given a partition on each.
#pragma once

#include "actors/replica/replica_actor.hpp"
#include "cluster/queue/types/version.hpp"
#include "test/support/actor/actor_nodes.hpp"
#include "test/support/queue/queue_names.hpp"

#include <doctest/doctest.h>

namespace burrow::test {

inline queue::configure with_partitions(std::uint8_t count) {
  queue::configure change;
  change.action = queue::configure_action::merge;
  change.to.named = queue::bit_of(queue::setting::partitions);
  change.to.values.rules.partitions = count;
  return change;
}

class partitioned_nodes : public actor_nodes {
 public:
  static constexpr std::size_t count = 3;

  explicit partitioned_nodes(const actor_world_options& options = {})
      : actor_nodes(count, options) {
    held_by({0, 1, 2});
    for (std::size_t node = 0; node < count; ++node) {
      net(node).table().set_zones({{id(0), net(0).zone()}, {id(1), net(1).zone()}, {id(2), net(2).zone()}});
      for (std::size_t leader = 0; leader < count; ++leader) net(node).table().replica_says(led_by(leader), id(leader));
      caf::anon_send(world(node).supervisor(), know_version{queue::version_supported});
    }
    settle();
  }

  static shard_id led_by(std::size_t node) { return {static_cast<std::uint16_t>(node + 1)}; }
  [[nodiscard]] std::size_t home_node() const { return shard_of(jobs).value - 1U; }

  /// Runs until the call has its result, which must be a T.
  template <class T>
  const T& await(const call_ptr& one) {
    for (int ms = 0; ms < 3'000 && !answered(one); ++ms) run(duration{1});
    REQUIRE(answered(one));
    REQUIRE(failure(one) == errc::ok);
    REQUIRE(answer<T>(one) != nullptr);
    return *answer<T>(one);
  }

  /// Through node 0; the other nodes do not know the layout afterwards. Returns its revision.
  std::uint64_t partition() {
    const auto& reply = await<queue::settings_reply>(begin(0, jobs, with_partitions(count)));
    REQUIRE(reply.problem == errc::ok);
    return reply.layout.revision;
  }

  /// The messages go to the partition that the node leads.
  void put_at(std::size_t node, std::size_t messages = 1) {
    for (const auto& item : await<queue::insert_reply>(put(node, jobs, "body", messages)).items)
      REQUIRE(item.problem == errc::ok);
  }

  [[nodiscard]] queue::queue_summary totals() {
    return await<queue::stats_answer>(begin(0, jobs, queue::queue_stats{})).summary;
  }

  [[nodiscard]] std::size_t sum_of(std::size_t (actor_metrics::*figure)() const) {
    std::size_t sum = 0;
    for (std::size_t node = 0; node < count; ++node) sum += (world(node).metrics().*figure)();
    return sum;
  }
};

} // namespace burrow::test
