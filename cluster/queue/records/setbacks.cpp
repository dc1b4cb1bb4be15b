#include "cluster/queue/records/setbacks.hpp"

#include "cluster/base/assert.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

bool lists_job(const std::vector<place>& jobs, place job) { return std::ranges::find(jobs, job) != jobs.end(); }

void remember_job(std::vector<place>& jobs, place job) {
  if (jobs.size() < queue_setbacks::jobs_max && !lists_job(jobs, job)) jobs.push_back(job);
}

} // namespace

queue_setbacks::job_lists& queue_setbacks::edit() {
  if (!jobs_) jobs_ = job_lists{};
  return *jobs_;
}

void queue_setbacks::add_failure(place job) {
  job_lists& all = edit();
  remember_job(lists_job(all.failed, job) ? all.failed_twice : all.failed, job);
}

void queue_setbacks::add_release(place job, instant now) {
  job_lists& all = edit();
  if (all.released.empty()) all.first_release = now;
  all.last_release = now;
  remember_job(all.released, job);
}

void queue_setbacks::erase(place job) {
  if (!jobs_) return;
  job_lists& all = *jobs_;
  for (auto* const jobs : {&all.failed, &all.failed_twice, &all.released}) std::erase(*jobs, job);
  if (all.released.empty()) all.first_release = all.last_release = no_instant;
  if (all.released.empty() && all.failed.empty()) jobs_.reset();
}

setback_counts queue_setbacks::counts() const {
  if (!jobs_) return {};
  const job_lists& all = *jobs_;
  return {all.failed.size(), all.failed_twice.size(), all.released.size(), all.last_release - all.first_release};
}

void queue_setbacks::write(byte_writer& out) const {
  BURROW_ASSERT(jobs_);
  const job_lists& all = *jobs_;
  for (const auto* const jobs : {&all.failed, &all.failed_twice, &all.released}) {
    out.varint(jobs->size());
    for (const place job : *jobs) out.varint(job.value);
  }
  for (const instant time : {all.first_release, all.last_release}) out.varint(static_cast<std::uint64_t>(time.ms));
}

bool queue_setbacks::read(byte_reader& in) {
  job_lists& all = edit();
  for (auto* const jobs : {&all.failed, &all.failed_twice, &all.released}) {
    const std::uint64_t count = in.varint();
    if (count > jobs_max) return false;
    jobs->resize(count);
    for (place& job : *jobs) job = {in.varint()};
  }
  for (instant* const time : {&all.first_release, &all.last_release}) *time = {static_cast<std::int64_t>(in.varint())};
  return (!all.failed.empty() || !all.released.empty()) && all.first_release.ms >= 0 && all.last_release.ms >= 0;
}

} // namespace burrow::queue
