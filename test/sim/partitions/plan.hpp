// What one seed draws before anything runs: the cluster, its queues and the rate of each fault.
#pragma once

#include "cluster/base/ids.hpp"
#include "cluster/base/time.hpp"
#include "cluster/placement/route.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace burrow::partition_sim {

/// What the clients of a queue do.
enum class role : std::uint8_t {
  jobs,   ///< messages without a key, with idempotency keys and with sequences; dead letters and redrives
  groups, ///< groups in order, and deduplication ids
  names,  ///< named messages that are replaced, read and deleted by id
  log,    ///< readers that follow a cursor
};

[[nodiscard]] queue_ref queue_of(role of);
[[nodiscard]] queue_ref dead_letter_queue();

struct plan {
  std::uint64_t seed = 0;
  std::uint16_t shards = 0;
  std::uint64_t nodes = 0, zones = 0;
  std::vector<role> roles;
  duration length{0}; ///< of the phase with faults
  duration latency_max{0}, commit_max{0};
  duration producer_pause_max{0}, worker_pause_max{0};
  std::size_t operators = 0;   ///< clients that change the settings of each queue
  std::size_t layouts_max = 0; ///< of each router
  bool has_dead_letters = false, has_sequences = false, keeps_endings = false;
  bool has_deleting_scans = false; ///< many takes delete from several partitions
  std::uint64_t max_messages = 0;  ///< of each queue; 0 = no limit

  // Faults, per mille.
  std::uint64_t loss = 0;           ///< of requests to another node, and again of their responses
  std::uint64_t stalls = 0;         ///< of messages between nodes
  std::uint64_t overload = 0;       ///< of requests at a leader
  std::uint64_t refused_sends = 0;  ///< of requests to another node
  std::uint64_t crashes = 0;        ///< of a dispatcher's effects
  std::uint64_t holds = 0;          ///< of the ticks of each shard
  std::uint64_t leader_changes = 0; ///< of the world's ticks
  std::uint64_t stops = 0;          ///< likewise: a node stops in order, and starts again

  [[nodiscard]] placement::routing routing() const { return {shards, shards}; }
  [[nodiscard]] shard_id home_of(const queue_ref& name) const { return placement::shard_of(name, routing()); }
  [[nodiscard]] zone_id zone_of(node_id node) const { return "zone-" + std::to_string(node.value % zones); }
  [[nodiscard]] std::string text() const;
};

[[nodiscard]] plan draw_plan(std::uint64_t seed);

} // namespace burrow::partition_sim
