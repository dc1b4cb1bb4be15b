// What a shard's log must show of the tenant `timed`, whatever leaders and clocks do: no due time has two messages, no
// message is early, and messages, skips and misses add up to the number of due times. All its schedules have a fixed
// interval, so the checker needs neither a parser nor a zone.
#pragma once

#include "cluster/sim/checkers/state_hashes.hpp"

#include <map>

namespace burrow::sim {

class schedule_runs {
 public:
  /// Returns whether the entry sent a scheduled message.
  bool logged(const state_hashes::told& entry, findings& found);

 private:
  struct expectation {
    queue::schedule_timing timing;
    bool is_running = false;
    instant origin; ///< due times are whole intervals after it
    instant due;    ///< the first that is not settled
    instant last_sent;
    instant last_attempted; ///< the due time of the last message, skip or failure
    [[nodiscard]] duration interval() const { return std::chrono::seconds(timing.every_s > 0 ? timing.every_s : 60); }
  };

  static void define(expectation& state, const queue::change_schedule& command, instant now);
  static void advance(expectation& state, const queue::schedule_run& run, bool settles, instant now, findings& found);

  std::map<std::string, expectation> schedules_; ///< by name; the shard has one such queue
};

} // namespace burrow::sim
