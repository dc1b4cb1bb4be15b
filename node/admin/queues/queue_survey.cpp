#include "node/admin/queues/queue_survey.hpp"

#include "node/admin/health/queue_health.hpp"
#include "node/base/files/data_directory.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

using namespace std::chrono_literals;

/// Somebody who looked so long ago has gone.
constexpr duration watched_for = 30s;
/// Between two surveys: so long that they take a three-hundredth of the time, as far as what somebody sees is no older
/// than old_after then; and a fifth of the time at most.
constexpr duration watched_pause = 2s, watched_pause_max = 7s;
constexpr int wanted_share = 300, watched_share = 4;
/// An older one is not shown while a new one may come at once.
constexpr duration old_after = 10s, first_wait = 2s, old_wait = 1s, thorough_wait = 5s;
/// One incomplete survey may have begun before an election. More of them mean that a shard is down.
constexpr int incomplete_surveys_max = 2;
/// A survey that ended this long ago gives no verdicts.
constexpr duration overdue_after = 30s;

bool judges_every_queue(const survey& all) {
  const auto is_unknown = [&](const surveyed_queue& one) { return judge_queue(all, one).has(health_state::unknown); };
  return all.complete && !all.is_old && std::ranges::none_of(*all.queues, is_unknown);
}

} // namespace

queue_survey::queue_survey(job_runner& jobs, const shard_client& shards, const lister_options& options)
    : clock_(options.clock)
    , schedule_(random_number())
    , lister_(shards, options)
    , ended_(clock_().steady)
    , job_(jobs.start_permanent([this](job& self) { run(self); })) {}

std::shared_ptr<const survey> queue_survey::latest() { return await(std::nullopt); }

std::shared_ptr<const survey> queue_survey::current() {
  std::unique_lock lock(mutex_);
  const auto called = looked_at_ = clock_().steady;
  const auto deadline = job::clock::now() + old_wait;
  for (bool is_in_time = true; is_in_time && ended_ - took_ < called;) {
    const auto next_begin = std::max(ended_ + took_ * watched_share, clock_().steady);
    if (next_begin + took_ > called + old_wait) break;
    is_awaited_ = true;
    const auto surveys = job_->progress();
    job_->wake();
    lock.unlock();
    is_in_time = job_->await_progress(surveys, deadline);
    lock.lock();
  }
  lock.unlock();
  return latest();
}

std::shared_ptr<const survey> queue_survey::latest_complete() {
  const auto deadline = job::clock::now() + thorough_wait;
  auto seen = current();
  for (int incomplete = 0; incomplete < incomplete_surveys_max && job::clock::now() < deadline;) {
    if (seen && judges_every_queue(*seen)) break;
    if (!seen || !seen->complete) ++incomplete;
    seen = await(deadline);
  }
  return seen;
}

std::shared_ptr<const survey> queue_survey::cached() {
  const std::lock_guard lock(mutex_);
  return latest_;
}

std::shared_ptr<const survey> queue_survey::await(std::optional<job::clock::time_point> new_by) {
  std::unique_lock lock(mutex_);
  const auto now = clock_();
  looked_at_ = now.steady;
  job_->wake(); // its pauses are shorter from now on
  const auto before = latest_;
  if (!before || ended_ - took_ + old_after < now.steady || new_by) {
    hurry_ = true;
    const auto deadline = new_by.value_or(job::clock::now() + (before ? old_wait : first_wait));
    for (bool progressed = true; progressed && latest_ == before;) {
      const auto surveys = job_->progress();
      lock.unlock();
      progressed = job_->await_progress(surveys, deadline);
      lock.lock();
    }
  }
  if (!latest_ || now.steady < ended_ + overdue_after) return latest_;
  auto old = std::make_shared<survey>(*latest_);
  old->is_old = true;
  return old;
}

bool queue_survey::is_watched() const { return looked_at_.count() >= 0 && looked_at_ + watched_for > clock_().steady; }

duration queue_survey::pause() const {
  if (is_awaited_) return took_ * watched_share;
  if (!is_watched()) return unwatched_pause_;
  return std::max(std::clamp(took_ * wanted_share, watched_pause, watched_pause_max), took_ * watched_share);
}

void queue_survey::run(job& self) {
  while (!self.is_cancelled()) {
    std::unique_lock lock(mutex_);
    const auto left = ended_ + pause() - clock_().steady;
    if (!hurry_ && left.count() > 0) {
      lock.unlock();
      self.sleep_for(left); // latest() interrupts this, because a viewer shortens the pause
      continue;
    }
    const bool watched = std::exchange(hurry_, false) || is_watched();
    is_awaited_ = false;
    lock.unlock();
    const auto begin = clock_().steady;
    auto listed = lister_.list(
        [&](std::size_t queues) { return self.is_cancelled() || (!watched && queues > unwatched_queues_max); });
    if (listed) {
      events_.observe(*listed);
      survey point = *listed;
      point.at = clock_().wall - (clock_().steady - begin); // the history is read by this node's clock
      history_.add(point);
    }
    lock.lock();
    const bool was_scheduled = !watched && self.progress() > 0; // the first one follows the node's start
    const auto end = clock_();
    latest_ = std::move(listed);
    ended_ = end.steady;
    took_ = ended_ - begin;
    unwatched_pause_ = schedule_.pause_after(end.wall, took_, was_scheduled);
    self.add_progress(1);
  }
}

} // namespace burrow
