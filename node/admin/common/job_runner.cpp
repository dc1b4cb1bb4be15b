#include "node/admin/common/job_runner.hpp"

#include "cluster/base/assert.hpp"

#include <spdlog/spdlog.h>

#include <system_error>

namespace burrow {

void job::cancel() {
  const std::lock_guard lock(mutex_);
  cancelled_ = true;
  changed_.notify_all();
}

bool job::is_cancelled() const {
  const std::lock_guard lock(mutex_);
  return cancelled_;
}

bool job::is_finished() const {
  const std::lock_guard lock(mutex_);
  return finished_;
}

bool job::sleep_until(clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, deadline, [this] { return cancelled_ || woken_; });
  woken_ = false;
  return !cancelled_;
}

void job::wake() {
  const std::lock_guard lock(mutex_);
  woken_ = true;
  changed_.notify_all();
}

std::uint64_t job::add_progress(std::uint64_t amount) {
  const std::lock_guard lock(mutex_);
  progress_ += amount;
  changed_.notify_all();
  return progress_;
}

std::uint64_t job::progress() const {
  const std::lock_guard lock(mutex_);
  return progress_;
}

bool job::await_progress(std::uint64_t seen, clock::time_point deadline) {
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, deadline, [&] { return finished_ || progress_ > seen; });
  return progress_ > seen;
}

void job::finish() {
  const std::lock_guard lock(mutex_);
  finished_ = true;
  changed_.notify_all();
}

std::shared_ptr<job> job_runner::start(job_body body) {
  const std::lock_guard lock(mutex_);
  for (auto at = workers_.begin(); at != workers_.end();) {
    if (at->state->is_finished()) {
      at->thread.join();
      at = workers_.erase(at);
    } else {
      ++at;
    }
  }
  if (stopped_ || workers_.size() >= running_max_) return nullptr;
  auto state = std::make_shared<job>();
  try {
    std::thread thread([state, body = std::move(body)]() mutable {
      body(*state);
      body = nullptr; // destructors of captures may take locks, and a finished job must be joinable under any lock
      state->finish();
    });
    workers_.push_back({state, std::move(thread)});
  } catch (const std::system_error& failure) {
    spdlog::error("cannot start a thread for a background job: {}", failure.what());
    return nullptr;
  }
  return state;
}

std::shared_ptr<job> job_runner::start_permanent(job_body body) {
  auto started = start(std::move(body));
  BURROW_ASSERT(started != nullptr);
  return started;
}

void job_runner::stop() {
  std::list<worker> workers;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    workers.swap(workers_);
  }
  for (auto& one : workers) one.state->cancel();
  for (auto& one : workers) one.thread.join();
}

} // namespace burrow
