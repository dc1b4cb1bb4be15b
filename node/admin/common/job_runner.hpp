// Runs the background jobs of a node. Each job has its own thread while it runs, so a long job delays no other.
// Cancellation is cooperative: a job waits only through its `job`, and checks it between steps.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

namespace burrow {

/// The state that a running job shares with its owner. Thread-safe, and still valid after the job has finished.
class job {
 public:
  using clock = std::chrono::steady_clock;

  /// Asks the job to return, and interrupts its sleep.
  void cancel();
  [[nodiscard]] bool is_cancelled() const;
  [[nodiscard]] bool is_finished() const;

  /// Called by the job. Returns at the deadline or after wake(). Returns false, without waiting, once cancelled.
  bool sleep_until(clock::time_point deadline);
  bool sleep_for(clock::duration time) { return sleep_until(clock::now() + time); }
  /// Interrupts the job's current sleep, or its next one if it is not sleeping.
  void wake();

  /// Called by the job, in a unit of its choice. Returns the new total.
  std::uint64_t add_progress(std::uint64_t amount);
  [[nodiscard]] std::uint64_t progress() const;
  /// Waits until the progress exceeds `seen`. Returns false if the job finishes or the deadline passes first.
  [[nodiscard]] bool await_progress(std::uint64_t seen, clock::time_point deadline);

 private:
  friend class job_runner;
  void finish();

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t progress_ = 0;
  bool cancelled_ = false, woken_ = false, finished_ = false;
};

/// Stop the runner before destroying anything that its jobs use.
class job_runner {
 public:
  using job_body = std::function<void(job&)>;

  explicit job_runner(std::size_t running_max)
      : running_max_(running_max) {}
  ~job_runner() { stop(); }
  job_runner(const job_runner&) = delete;
  job_runner& operator=(const job_runner&) = delete;

  /// Returns null if the runner is full or stopped, or if the system refuses a thread. Never waits for a running job,
  /// so the caller may hold a lock that jobs take.
  [[nodiscard]] std::shared_ptr<job> start(job_body body);
  /// Starts a job that lasts as long as the node. The node cannot work without it, so a refusal is fatal.
  std::shared_ptr<job> start_permanent(job_body body);
  /// Cancels all jobs, then waits for them to return. Must not be called from a job.
  void stop();

 private:
  struct worker {
    std::shared_ptr<job> state;
    std::thread thread;
  };

  const std::size_t running_max_;
  std::mutex mutex_;
  std::list<worker> workers_;
  bool stopped_ = false;
};

} // namespace burrow
