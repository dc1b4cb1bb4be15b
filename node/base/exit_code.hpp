// Exit codes of every command: released, so a number keeps its meaning.
#pragma once

namespace burrow {

enum exit_code : int {
  exit_done = 0,
  exit_failed = 1,
  exit_usage = 2,
  exit_not_found = 3,
  exit_not_allowed = 4,
  exit_refused = 5,
  exit_limited = 6,
  exit_unreachable = 7,
  exit_warnings = 8,
  exit_sync_failed = 9,     ///< of `serve`: the disk did not keep what it was told to
  exit_job_failed = 10,     ///< the job that the command waited for has ended, but is not done
  exit_job_unfinished = 11, ///< it has not ended in time
  exit_interrupted = 130,
  exit_no_reader = 141, ///< as a shell shows it for who ends by SIGPIPE
};

} // namespace burrow
