// The files to which a command writes its result and its progress. Each attempt has a private directory, so a command
// can replace them by renaming. The same command must work if the queue keeps nothing, which rules out /dev/null.
// There, consecutive jobs of a slot share a directory, which saves all file operations.
#pragma once

#include "node/cli/commands/work/group_guard.hpp"
#include "node/cli/commands/work/job_handler.hpp"

#include <filesystem>

namespace burrow::work {

class report_files {
 public:
  report_files(guarded_job& guarded, bool is_kept, const progress_sink& on_progress);
  report_files(const report_files&) = delete;
  report_files& operator=(const report_files&) = delete;
  ~report_files();

  /// Both are empty if no temporary directory is writable. Commands that do not use them still run.
  [[nodiscard]] const std::string& result_path() const { return result_path_; }
  [[nodiscard]] const std::string& progress_path() const { return progress_path_; }

  /// The timeout for poll(), after which check_progress() is due.
  [[nodiscard]] int timeout_ms() const;
  void check_progress();
  /// Reads what the ended command has left.
  void finish(job_result& ended);

 private:
  void read_progress();

  guarded_job& guarded_;
  const bool is_kept_;
  const progress_sink& on_progress_;
  std::string result_path_, progress_path_;
  reported_value progress_;
  std::filesystem::file_time_type progress_written_;
  std::chrono::steady_clock::time_point next_check_;
};

} // namespace burrow::work
