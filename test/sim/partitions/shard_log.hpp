// The committed state of one shard: the real queue machine over a map. Each command passes through the log's encoding.
#pragma once

#include "cluster/queue/machine.hpp"
#include "test/sim/partitions/context.hpp"
#include "test/support/queue/queue_check.hpp"

#include <optional>
#include <set>
#include <vector>

namespace burrow::partition_sim {

class shard_log {
 public:
  shard_log(context& world, shard_id id);

  [[nodiscard]] shard_id id() const { return id_; }
  /// Appends an entry with this command and applies it. Nothing, and a finding, if the log cannot hold the command.
  std::optional<queue::outcome> apply(const queue::command& command, const std::vector<shared_bytes>& bodies);
  [[nodiscard]] queue::answer ask(const queue::query& query);
  [[nodiscard]] std::optional<queue::reply> fruitless(const queue::command& command);
  [[nodiscard]] queue::pending_work pending() { return queue::pending(state_); }
  /// Checks that counters, indexes and bodies fit together.
  void check_state();

 private:
  context& world_;
  shard_id id_;
  log_index last_;
  test::map_view state_;
  std::set<test::body_name> bodies_;
};

} // namespace burrow::partition_sim
