// What one router has added to a queue that its latest survey may not have counted.
#pragma once

#include "cluster/routing/limits/usage.hpp"
#include "cluster/routing/router.hpp"

#include <map>
#include <utility>

namespace burrow::partitioning {

class usage_ledger {
 public:
  /// Reserves the most that a part in flight can add.
  void reserve(part_number number, shard_id shard, const queue_usage& amount, instant now) {
    reserved_[number] = {shard, amount, now};
    add(shard, amount);
  }

  /// The part has returned, and has added this much.
  void settle(part_number number, shard_id shard, const queue_usage& added) {
    if (const auto node = reserved_.extract(number)) remove(shard, node.mapped().amount);
    if (is_zero(added)) return;
    settled_[shard] = plus(settled_[shard], added);
    add(shard, added);
  }

  /// The survey will count what has returned by now.
  void begin_survey() { surveyed_ = std::exchange(settled_, {}); }

  /// Also cancels reservations that are older than `stuck_before`, so that one stuck partition does not delay the rest.
  void end_survey(instant stuck_before) {
    for (const auto& [shard, amount] : std::exchange(surveyed_, {})) remove(shard, amount);
    std::erase_if(reserved_, [&](const auto& entry) {
      const reservation& one = entry.second;
      if (one.since < stuck_before) remove(one.shard, one.amount);
      return one.since < stuck_before;
    });
  }

  /// Whether a new survey would count something.
  [[nodiscard]] bool has_settled() const { return !settled_.empty(); }
  [[nodiscard]] const queue_usage& total() const { return total_; }
  [[nodiscard]] queue_usage at(shard_id shard) const {
    const auto found = by_shard_.find(shard);
    return found == by_shard_.end() ? queue_usage{} : found->second;
  }

 private:
  struct reservation {
    shard_id shard;
    queue_usage amount;
    instant since;
  };

  void add(shard_id shard, const queue_usage& amount) {
    total_ = plus(total_, amount);
    by_shard_[shard] = plus(by_shard_[shard], amount);
  }
  void remove(shard_id shard, const queue_usage& amount) {
    total_ = minus(total_, amount);
    by_shard_[shard] = minus(by_shard_[shard], amount);
  }

  std::map<part_number, reservation> reserved_;
  std::map<shard_id, queue_usage> settled_, surveyed_, by_shard_;
  queue_usage total_;
};

} // namespace burrow::partitioning
