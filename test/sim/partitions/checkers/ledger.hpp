// What every shard holds of every queue, read from its state after each entry. The checkers compare with this.
#pragma once

#include "test/sim/partitions/checkers/events.hpp"
#include "test/sim/partitions/shard_log.hpp"

namespace burrow::partition_sim {

class ledger {
 public:
  struct stored_message {
    queue::message message;
    instant since;          ///< in this partition
    instant takeable_since; ///< without a break; no_instant = it is not
  };
  struct partition {
    queue::settings settings;
    queue::layout layout;
    std::map<hash128, stored_message> messages; ///< by body
  };
  struct queue_state {
    std::map<shard_id, partition> partitions;
    instant changed, deleted; ///< when that last happened on any shard
  };
  using message_test = std::function<bool(const stored_message&)>;

  explicit ledger(context& world)
      : world_(world) {}

  /// Reads the queues that the entry has changed, and returns them.
  std::vector<queue_ref> update(const applied_entry& entry, shard_log& log);

  [[nodiscard]] const queue_state& of(const queue_ref& name) const;
  [[nodiscard]] const partition& of(const queue_ref& name, shard_id shard) const;
  /// The home's.
  [[nodiscard]] const queue::layout& layout_of(const queue_ref& name) const;
  /// These three leave out what remains of a queue whose deletion is not complete.
  [[nodiscard]] const stored_message* find(const queue_ref& name, const message_test& test) const;
  [[nodiscard]] std::size_t count(const queue_ref& name) const;
  [[nodiscard]] std::vector<std::string> some_ids(const queue_ref& name) const; ///< one of each partition

 private:
  void read(const queue_ref& name, shard_log& log);

  context& world_;
  std::map<queue_ref, queue_state> queues_;
};

} // namespace burrow::partition_sim
