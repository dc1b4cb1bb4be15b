// The holds and rates of one queue's groups, for the reference model. It has no timers: every step visits every group.
#pragma once

#include "cluster/queue/types/query.hpp"
#include "cluster/queue/types/settings.hpp"

#include <map>
#include <string>

namespace burrow::test {

class group_limits_model {
 public:
  void advance(instant now);
  void configure(const queue::queue_rules& rules, instant now);
  void release(const std::string& group, duration delay);
  void deliver(const std::string& group);
  void end_holds() { held_until_.clear(); }
  void purge();

  /// How many messages the group may deliver now.
  [[nodiscard]] std::uint64_t allowance(const std::string& group) const;
  [[nodiscard]] bool is_active() const { return rate_ > 0 || !held_until_.empty(); }
  [[nodiscard]] std::uint64_t records() const { return held_until_.size() + used_.size(); }
  [[nodiscard]] queue::group_waits waits() const;

 private:
  [[nodiscard]] std::int64_t whole_burst() const { return burst_ * period_ms_; }

  queue::group_mode mode_ = queue::group_mode::none;
  bool holds_ = false;
  std::int64_t rate_ = 0, period_ms_ = 1000, burst_ = 0;
  instant now_;
  std::map<std::string, instant> held_until_;
  std::map<std::string, std::int64_t> used_; ///< in messages times the milliseconds of the period
};

} // namespace burrow::test
