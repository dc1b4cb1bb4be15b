// Decides which jobs a worker keeps, and when they start (rule 8 of worker-rules.md).
//
// A suspect may be healthy, and any young (newly received) job may still kill the worker. So when the last attempt
// of a suspect arrives, the worker suspends its claims until it has no young job. If it has one already, the suspect
// waits in its queue, where a crash costs it nothing.
#pragma once

#include "node/cli/commands/work/held_job.hpp"

#include <deque>

namespace burrow::work {

class isolation {
 public:
  /// `jobs` must outlive this object.
  isolation(const job_map& jobs, duration hide)
      : jobs_(jobs)
      , hide_(hide) {}

  /// Returns whether a job that is not among `jobs` yet can stay. It may suspend the claims.
  bool admit(const held_job& job, instant now);
  /// Keeps new last attempts out for a while, because a stream of them could starve a released suspect.
  void expect_suspect(instant now) { expected_until_ = now + hide_; }
  void on_job_ended(const held_job& job);

  [[nodiscard]] bool is_suspended() const { return is_suspended_; }
  /// When no job is young any more. The owner then calls resume().
  [[nodiscard]] instant quiet_at() const;
  void resume() { is_suspended_ = false; }

  /// When a waiting job may start. Nothing if that depends on other jobs.
  [[nodiscard]] std::optional<instant> start_time(const held_job& job) const;

 private:
  [[nodiscard]] bool has_room_for(const job_risk& risk, instant now) const;
  bool make_room_for_last_suspect(const held_job& suspect, instant now);

  const job_map& jobs_;
  const duration hide_;
  std::size_t suspects_max_ = 1;
  instant expected_until_;
  std::deque<std::string> deferred_ids_;
  bool is_suspended_ = false;
};

} // namespace burrow::work
