// Lets many cheap jobs of an account wait for a background thread. Each account has only one of them in the thread's
// own queue, so accounts take turns.
#pragma once

#include "node/base/background_thread.hpp"

#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>

namespace burrow {

class account_lines {
 public:
  /// Called exactly once: on the thread with true, or anywhere with false if it cannot run.
  using job = std::function<void(bool runs)>;
  static constexpr std::size_t waiting_max = 1000; ///< per account

  /// The thread must be stopped before this is destroyed.
  explicit account_lines(background_thread& thread)
      : thread_(thread) {}

  /// Any thread.
  void add(const std::string& account, job what);

 private:
  void schedule(const std::string& account);
  void run_first(const std::string& account);

  background_thread& thread_;
  std::mutex mutex_;
  std::map<std::string, std::deque<job>> lines_; ///< an account is listed while one of its jobs is scheduled or runs
};

} // namespace burrow
