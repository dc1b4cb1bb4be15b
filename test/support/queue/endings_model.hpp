// The endings of one queue, for the reference model. It never erases one for its age, and knows no limit of bytes.
#pragma once

#include "cluster/queue/types/query.hpp"

#include <map>
#include <set>

namespace burrow::test {

class endings_model {
 public:
  void configure(const queue::queue_rules& rules, instant now);
  /// The caller may complete the result.
  queue::job_status& end(const queue::message& job, queue::job_state state, instant now);
  /// A move of this job was refused, and it cannot return.
  void correct(const queue::message& job, queue::job_state state);
  void arrive(const queue::message& job) { endings_.erase(job.shown_id()); }
  /// The name with which a redriven dead letter arrives, from version 10.
  [[nodiscard]] std::string name_after_redrive(const queue::message& letter, instant now) const;

  [[nodiscard]] queue::jobs_answer look_up(const queue::get_jobs& request, const std::vector<queue::message>& live,
                                           instant now) const;
  /// Of all jobs that have ever ended, with the setting or without.
  [[nodiscard]] const std::set<std::string>& past_ids() const { return past_ids_; }

 private:
  [[nodiscard]] instant kept_since(instant now) const;

  std::map<std::string, queue::job_status> endings_;
  std::set<std::string> past_ids_;
  std::chrono::seconds keep_{0};
  instant horizon_;
};

} // namespace burrow::test
