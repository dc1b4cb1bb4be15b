// Kills the process groups of running jobs when this process dies, even by SIGKILL. PR_SET_PDEATHSIG alone would miss
// the children of a command, so a forked process waits for the end of a pipe and then kills the registered groups.
// It also removes the temporary directories of these jobs.
#pragma once

#include "cluster/base/result.hpp"
#include "node/cli/commands/work/descriptor.hpp"

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <climits>
#include <span>
#include <string>

namespace burrow::work {

/// What the job of one slot would leave behind. It lies in memory that the guard shares.
class guarded_job {
 public:
  /// The process group, or 0. A child sets it before exec(), while it still keeps the pipe open.
  std::atomic<pid_t> group{0};
  /// Until then, jobs whose files nobody reads use the directory as it is.
  std::chrono::steady_clock::time_point reusable_until;

  /// Returns whether a new private directory could be created.
  [[nodiscard]] bool create_directory(const std::string& parent);
  /// Empty if there is none.
  [[nodiscard]] std::string directory() const { return has_directory_ ? directory_.data() : ""; }
  void remove_directory();

 private:
  std::array<char, PATH_MAX> directory_{};
  std::atomic<bool> has_directory_{false}; ///< never set while the path is incomplete
};

class group_guard {
 public:
  group_guard() = default;
  group_guard(const group_guard&) = delete;
  group_guard& operator=(const group_guard&) = delete;
  ~group_guard();

  /// Errors: unavailable.
  [[nodiscard]] result<void> start(std::size_t slots);
  [[nodiscard]] guarded_job& job(std::size_t slot) const { return jobs_[slot]; }

 private:
  std::span<guarded_job> jobs_;
  descriptor pipe_;
  pid_t process_ = -1;
};

} // namespace burrow::work
