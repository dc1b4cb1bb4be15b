#include "cluster/queue/records/setbacks.hpp"

#include <algorithm>

namespace burrow::queue {
namespace {

bool lists_job(const std::vector<place>& jobs, place job) { return std::ranges::find(jobs, job) != jobs.end(); }

void remember_job(std::vector<place>& jobs, place job) {
  if (jobs.size() < queue_setbacks::jobs_max && !lists_job(jobs, job)) jobs.push_back(job);
}

} // namespace

void queue_setbacks::add_failure(place job) { remember_job(lists_job(failed_, job) ? failed_twice_ : failed_, job); }

void queue_setbacks::add_release(place job, instant now) {
  if (released_.empty()) first_release_ = now;
  last_release_ = now;
  remember_job(released_, job);
}

void queue_setbacks::erase(place job) {
  if (empty()) return;
  for (auto* const jobs : {&failed_, &failed_twice_, &released_}) std::erase(*jobs, job);
  if (released_.empty()) first_release_ = last_release_ = no_instant;
}

setback_counts queue_setbacks::counts() const {
  return {failed_.size(), failed_twice_.size(), released_.size(), last_release_ - first_release_};
}

void queue_setbacks::write(byte_writer& out) const {
  for (const auto* const jobs : {&failed_, &failed_twice_, &released_}) {
    out.varint(jobs->size());
    for (const place job : *jobs) out.varint(job.value);
  }
  for (const instant time : {first_release_, last_release_}) out.varint(static_cast<std::uint64_t>(time.ms));
}

bool queue_setbacks::read(byte_reader& in) {
  for (auto* const jobs : {&failed_, &failed_twice_, &released_}) {
    const std::uint64_t count = in.varint();
    if (count > jobs_max) return false;
    jobs->resize(count);
    for (place& job : *jobs) job = {in.varint()};
  }
  for (instant* const time : {&first_release_, &last_release_}) *time = {static_cast<std::int64_t>(in.varint())};
  return !empty() && first_release_.ms >= 0 && last_release_.ms >= 0;
}

} // namespace burrow::queue
