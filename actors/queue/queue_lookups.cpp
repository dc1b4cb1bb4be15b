// Job lookups in the queue actor. They count neither as operations in flight nor as long polls.
//
// Whatever may end a wait makes the lookup read again: an ending, its deadline, its client's departure, a new leader or
// a shutdown. So every response is the result of a read, and errors take the same path as those of other reads.
#include "actors/queue/queue_shell.hpp"
#include "cluster/routing/jobs/job_lookup.hpp"

namespace burrow {
namespace {

/// An account may have this many times more lookups in flight than other operations: one goes to every partition.
constexpr std::size_t job_reads_factor = 16;

budget_share lookup_share(const std::shared_ptr<tenant_budget>& budget, bool waits) {
  if (waits) return {budget, &tenant_budget::job_waiters, budget->job_waiters_max};
  return {budget, &tenant_budget::job_reads, budget->inflight_max * job_reads_factor};
}

} // namespace

void queue_shell::admit_lookup(key k) {
  auto& request = at(k);
  const auto& ids = std::get<queue::get_jobs>(request.what->what).ids;
  const auto& metrics = o_.common->metrics;
  const bool waits = request.what->wait > duration{0} && ids.size() == 1;
  request.share = lookup_share(o_.common->budget, waits);
  if (!request.share.held()) {
    if (metrics) metrics->refused(waits ? refusal::too_many_waiters : refusal::busy);
    if (!waits) return finish(k, errc::busy);
    return finish(k, error{errc::too_many_waiters, "The account has reached limits.job_waiters. Retry later."});
  }
  request.stage = request_stage::waiting;
  request.is_lookup = true;
  lookups_.add(k, {request.from.id(), request.number}, waits ? ids.front() : std::string{});
  if (!waits) return;
  request.deadline = now() + request.what->wait;
  if (metrics) metrics->held(held_kind::job_waiter, 1);
  watch_endings(true);
}

void queue_shell::forget_lookup(key k) {
  lookups_.remove(k);
  if (o_.common->metrics && at(k).deadline != duration{0}) o_.common->metrics->held(held_kind::job_waiter, -1);
}

void queue_shell::start_lookup_reads() {
  while (const auto next = lookups_.start_read()) begin(*next);
}

bool queue_shell::hold_lookup(key k, const queue::jobs_answer& found) {
  auto& request = at(k);
  if (stopping_ || request.deadline <= now() || !partitioning::has_ending_to_wait_for(found)) return false;
  request.stage = request_stage::waiting;
  request.retry_until = duration{0};
  lookups_.hold(k, request.deadline);
  return true;
}

void queue_shell::on_jobs_ended(const queue::jobs_ended& notice) {
  if (!lookups_.has_waiters()) return watch_endings(false);
  if (notice.affects_all) lookups_.wake_all();
  for (const auto& id : notice.ids) lookups_.wake_job(id);
  flush();
}

void queue_shell::watch_endings(bool on) {
  if (!replica_lost_ && std::exchange(watches_endings_, on) != on) send_watch();
}

} // namespace burrow
