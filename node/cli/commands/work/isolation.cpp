#include "node/cli/commands/work/isolation.hpp"

#include <algorithm>

namespace burrow::work {
namespace {

/// For the jobs that were lost together with a suspect to arrive and be declined.
constexpr duration arrival_time{250};
/// Of a job that has lost no worker; short, because a released suspect suspends every busy worker.
constexpr duration young_time{4000};
/// Priorities, groups and partitions can put other jobs ahead of a released suspect every time.
constexpr std::size_t deferrals_max = 3;

/// Whether it runs, or will start even if claims are suspended.
bool is_active_job(const held_job& job) {
  return job.state == phase::running || (job.state == phase::waiting && job.risk.has_lost_worker);
}

instant young_until(const held_job& job, duration hide) {
  return job.received + (job.risk.has_lost_worker ? hide : std::min(hide, young_time));
}

} // namespace

bool isolation::admit(const held_job& job, instant now) {
  return job.risk.is_last_suspect() ? make_room_for_last_suspect(job, now) : has_room_for(job.risk, now);
}

bool isolation::has_room_for(const job_risk& risk, instant now) const {
  if (risk.is_last && now < expected_until_) return false;
  std::size_t on_probation = 0;
  for (const auto& [number, job] : jobs_) {
    // A suspect with attempts to spare waits here for ordinary last attempts.
    if (job.state == phase::finished || !job.risk.has_lost_worker) continue;
    if (job.risk.conflicts_with(risk)) return false;
    if (job.risk.is_suspect && now < job.started + probation_time(*job.message, hide_)) ++on_probation;
  }
  return !risk.is_suspect || on_probation < suspects_max_;
}

bool isolation::make_room_for_last_suspect(const held_job& suspect, instant now) {
  bool has_conflict = false, has_old_conflict = false;
  for (const auto& [number, job] : jobs_) {
    if (!is_active_job(job) || !job.risk.conflicts_with(suspect.risk)) continue;
    has_conflict = true;
    if (now < young_until(job, hide_)) continue;
    has_old_conflict = true;
    if (job.risk.is_last && !job.risk.is_suspect) expect_suspect(now);
  }
  if (!has_old_conflict) is_suspended_ = true; // an old job may run for hours, so the queue does not wait for it
  if (has_conflict) return false;
  const auto deferrals = static_cast<std::size_t>(std::ranges::count(deferred_ids_, suspect.message->id));
  if (quiet_at() <= now || deferrals >= deferrals_max) return true;
  if (deferred_ids_.size() == deferrals_max * entries_max) deferred_ids_.pop_front();
  deferred_ids_.push_back(suspect.message->id);
  return false;
}

void isolation::on_job_ended(const held_job& job) {
  if (job.risk.is_suspect) suspects_max_ = std::min(2 * suspects_max_, entries_max);
}

instant isolation::quiet_at() const {
  instant time;
  for (const auto& [number, job] : jobs_)
    if (is_active_job(job)) time = std::max(time, young_until(job, hide_));
  return time;
}

std::optional<instant> isolation::start_time(const held_job& job) const {
  auto time = job.risk.is_last_suspect() ? job.received + arrival_time : job.received;
  for (const auto& [number, other] : jobs_) {
    if (&other == &job) continue;
    if (job.risk.is_suspect && (other.is_declined || other.risk.conflicts_with(job.risk))) return std::nullopt;
    if (other.risk.is_last_suspect() && other.state == phase::finished) time = std::max(time, other.received + hide_);
  }
  return time;
}

} // namespace burrow::work
