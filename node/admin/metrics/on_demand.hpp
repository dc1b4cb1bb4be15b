// A value that a job computes when a scrape asks for it. A scrape never waits long: if the job is slow, it gets the
// previous value. Nothing runs on a node that is not scraped.
#pragma once

#include "node/admin/common/job_runner.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <mutex>

namespace burrow {

/// Thread-safe. Stop the runner before destroying this object.
template <class Value>
class on_demand {
 public:
  /// An older value is worse than none.
  static constexpr std::chrono::minutes age_max{5};
  static constexpr std::chrono::minutes pause_max{2};

  struct sample {
    std::shared_ptr<const Value> value; ///< null: there is none
    job::clock::time_point began{};
  };
  /// Returns null if it fails, which keeps the previous value. Only one call runs at a time.
  using computation = std::function<std::shared_ptr<const Value>(const job&)>;

  /// After a computation, the next one does not start for `pause_factor` times its duration.
  on_demand(job_runner& jobs, int pause_factor, computation compute)
      : jobs_(jobs)
      , pause_factor_(pause_factor)
      , compute_(std::move(compute)) {}

  /// Starts a computation, unless one is running or the pause has not ended.
  void refresh() {
    const std::lock_guard lock(mutex_);
    if (running_ || job::clock::now() < pause_until_) return;
    running_ = jobs_.start([this](job& self) { run(self); });
  }

  /// Waits until the deadline for a running computation, then returns the latest value.
  [[nodiscard]] sample await(job::clock::time_point deadline) {
    std::unique_lock lock(mutex_);
    if (const auto running = running_) {
      lock.unlock();
      static_cast<void>(running->await_progress(0, deadline));
      lock.lock();
    }
    return latest_.began + age_max < job::clock::now() ? sample{} : latest_;
  }

 private:
  void run(const job& self) {
    const auto began = job::clock::now();
    auto value = compute_(self);
    const auto ended = job::clock::now();
    const std::lock_guard lock(mutex_);
    running_.reset();
    if (!value) return;
    latest_ = {std::move(value), began};
    pause_until_ = ended + std::min<job::clock::duration>((ended - began) * pause_factor_, pause_max);
  }

  job_runner& jobs_;
  const int pause_factor_;
  const computation compute_;
  std::mutex mutex_;
  std::shared_ptr<job> running_;
  job::clock::time_point pause_until_{};
  sample latest_;
};

} // namespace burrow
