// What a shard's log must show of the tenant `jobs`, whatever leaders and clocks do:
// - No message is taken before its claim, its delay or its back-off has ended.
// - Between two changes of the rate, any interval T has at most burst + T * rate / period messages.
// - A message that was replaced under its claim is not removed by the outcome of that claim.
// - No message is taken while its group is held, or sooner than its group's rate allows.
#pragma once

#include "cluster/sim/checkers/state_hashes.hpp"

#include <map>
#include <vector>

namespace burrow::sim {

class job_promises {
 public:
  void logged(const state_hashes::told& entry, findings& found);

 private:
  struct job {
    instant not_before;
    instant back_off_ends; ///< if its claim expires while the settings stay as they are
    instant rerun_at;      ///< set while a replacement waits
    instant claim_ends;
    std::uint32_t attempt = 0;
    instant due_date{}; ///< a step of the date can make it due before `not_before`
  };
  struct job_queue {
    queue::queue_rules rules;
    std::map<place, job> jobs;
    std::vector<std::pair<instant, std::uint64_t>> takes; ///< since the rate was changed
    std::map<std::string, instant> group_returns;         ///< since the last purge or change of settings
  };

  void note_date_step(const state_hashes::told& entry);
  static void note_settings(job_queue& state, const queue::queue_rules& next);
  static void note_insert(job_queue& state, const state_hashes::told& entry, const queue::insert& command);
  static void check_take(job_queue& state, const state_hashes::told& entry, findings& found);
  static void check_outcomes(job_queue& state, const state_hashes::told& entry, findings& found);

  std::map<std::string, job_queue> queues_;
  duration date_offset_{0};
};

} // namespace burrow::sim
