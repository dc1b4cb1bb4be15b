#include "node/admin/messages/worker_table.hpp"

#include "node/admin/messages/job_facts.hpp"

#include <algorithm>
#include <set>

namespace burrow {
namespace {

using json = nlohmann::ordered_json;

json text_or_null(const std::string& text) { return text.empty() ? json() : json(text); }

json seconds_or_null(std::optional<duration> span) {
  return span ? json(std::max<std::int64_t>(0, span->count() / 1000)) : json();
}

std::optional<duration> running_time_of(const claimed_job& job) {
  return job.holder ? time_since(job.holder->started, job.now) : std::nullopt;
}

/// Running jobs come first, and then the oldest claims.
auto urgency_of(const claimed_job* job) { return std::pair{running_time_of(*job), time_since(job->claimed, job->now)}; }

json claimed_job_json(const claimed_job& job) {
  json out{{"queue", job.queue}, {"id", job.id}};
  if (!job.kind.empty()) out["kind"] = job.kind;
  if (!job.task_id.empty()) out["task_id"] = job.task_id;
  out["claimed_s"] = seconds_or_null(time_since(job.claimed, job.now));
  out["running_s"] = seconds_or_null(running_time_of(job));
  return out;
}

json worker_json(const worker_sighting& worker, std::vector<const claimed_job*> jobs) {
  std::ranges::stable_sort(jobs, std::ranges::greater{}, urgency_of);
  std::set<std::string> queues;
  std::size_t running = 0;
  json shown = json::array();
  for (const auto* const job : jobs) {
    queues.insert(job->queue);
    running += running_time_of(*job) ? 1 : 0;
    if (shown.size() < worker_table::jobs_max) shown.push_back(claimed_job_json(*job));
  }
  return {{"name", text_or_null(worker.name)},
          {"who", text_or_null(worker.who)},
          {"client", text_or_null(worker.client)},
          {"heard_s", seconds_or_null(worker.silence)},
          {"claimed", jobs.size()},
          {"running", running},
          {"queues", queues},
          {"jobs", std::move(shown)}};
}

} // namespace

worker_table::row& worker_table::row_of(const worker_sighting& worker) {
  // A name has no line break.
  row& found = rows_[worker.name.empty() ? '\n' + worker.who + '\n' + worker.client : worker.name];
  auto& known = found.worker;
  known.name = worker.name;
  if (!worker.who.empty()) known.who = worker.who;
  if (!worker.client.empty()) known.client = worker.client;
  if (worker.silence) known.silence = std::min(*worker.silence, known.silence.value_or(duration::max()));
  return found;
}

void worker_table::add_job(const claimed_job& job, const worker_sighting& taker) {
  auto& found =
      job.holder ? row_of({.name = job.holder->worker, .silence = job.now - job.holder->heard}) : row_of(taker);
  found.jobs.push_back(&job);
}

void worker_table::add_sighting(const worker_sighting& worker) { row_of(worker); }

json worker_table::to_json() const {
  using urgency = std::optional<decltype(urgency_of(nullptr))>; // nothing for an idle worker
  std::vector<std::pair<urgency, const row*>> ranked;
  for (const auto& [key, one] : rows_) {
    urgency highest;
    for (const auto* const job : one.jobs) highest = std::max(highest, urgency{urgency_of(job)});
    ranked.emplace_back(highest, &one);
  }
  std::ranges::stable_sort(ranked, [](const auto& a, const auto& b) { return a.first > b.first; });
  ranked.resize(std::min(ranked.size(), workers_max));
  json list = json::array();
  for (const auto& [highest, one] : ranked) list.push_back(worker_json(one->worker, one->jobs));
  return list;
}

} // namespace burrow
