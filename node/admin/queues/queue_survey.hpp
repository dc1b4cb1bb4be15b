// The job that keeps a survey of the whole cluster in memory, so that a list of a hundred thousand queues is sorted and
// searched without reading the shards each time. It runs every few seconds while a viewer is active, and otherwise once
// a minute, for the history (survey_schedule.hpp).
#pragma once

#include "node/admin/common/job_runner.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/queues/queue_history.hpp"
#include "node/admin/queues/survey_schedule.hpp"
#include "node/admin/survey/queue_lister.hpp"

#include <memory>
#include <mutex>
#include <optional>

namespace burrow {

class queue_survey {
 public:
  /// With more queues than this nothing is kept for a node that nobody watches.
  static constexpr std::size_t unwatched_queues_max = 10'000;

  queue_survey(job_runner& jobs, const shard_client& shards, const lister_options& options);
  queue_survey(const queue_survey&) = delete;
  queue_survey& operator=(const queue_survey&) = delete;

  /// The last one; waits a moment for the first, or where the last one is old. Null: it takes longer. Any thread.
  [[nodiscard]] std::shared_ptr<const survey> latest();
  /// One that begins after this call, if that takes at most a second. For a view whose reader acts on an absence.
  [[nodiscard]] std::shared_ptr<const survey> current();
  /// The same for `doctor`, which waits up to five seconds until no queue's health is unknown.
  [[nodiscard]] std::shared_ptr<const survey> latest_complete();
  /// The last one, however old. Neither waits nor starts a survey.
  [[nodiscard]] std::shared_ptr<const survey> cached();
  [[nodiscard]] queue_history& history() { return history_; }
  [[nodiscard]] const delivery_events& events() const { return events_; }

 private:
  /// With `new_by`, waits until then for a new survey even if the last one is recent.
  [[nodiscard]] std::shared_ptr<const survey> await(std::optional<job::clock::time_point> new_by);
  void run(job& self);
  [[nodiscard]] bool is_watched() const;
  [[nodiscard]] duration pause() const;

  const std::function<clock_reading()> clock_;
  const survey_schedule schedule_;
  queue_lister lister_; ///< used only by the job
  queue_history history_;
  delivery_events events_;

  std::mutex mutex_;
  std::shared_ptr<const survey> latest_;
  duration looked_at_{-1};                             ///< steady; below 0: nobody ever did
  duration ended_{0}, took_{0};                        ///< the last one
  duration unwatched_pause_ = survey_schedule::period; ///< after the last one, or after the start
  bool hurry_ = false;
  bool is_awaited_ = false;  ///< by current(), so that the next pause is the shortest
  std::shared_ptr<job> job_; ///< its progress is the number of finished surveys
};

} // namespace burrow
