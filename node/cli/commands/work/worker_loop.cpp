#include "node/cli/commands/work/worker_loop.hpp"

#include "node/base/exit_code.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/work/reported_value.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

namespace burrow::work {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t warnings_max = 16;
constexpr duration back_off_first = 100ms, back_off_max = 10s, poll_wait_max = 20s;
/// Closing a poll loses a response that is on its way. That is likely only on a busy queue, where no poll gets this
/// old.
constexpr duration poll_open_time = 500ms;
/// `timeout` and `npm` deliver one signal twice.
constexpr duration duplicate_signal_time = 250ms;
/// With `exit_when_empty`, the worker gives up after this many failures to start a job, which take 3 to 6 seconds.
constexpr unsigned start_failures_max = 7;
/// Time for a node behind a proxy to notice that the poll was closed, before jobs are released.
constexpr duration poll_close_time = 250ms;
/// How long a stopping worker tries to report outcomes after its last job has ended.
constexpr duration final_settle_time = 5s;
/// For other workers to take the declined jobs.
constexpr duration declined_pause = 1s;
constexpr duration progress_interval = 1s;
/// Between the extensions of a named claim, which show that its worker is alive.
constexpr duration silence_max = 30s;
/// In one request, which must stay below the 1 MiB that proxies allow.
constexpr std::size_t settled_results_bytes_max = std::size_t{256} << 10;
constexpr duration keyless_time = 1min;
constexpr std::uint64_t no_dead_letter_delay_s = 3600;

bool is_claim_gone(const request_status& status) { return status.code == 404 || status.code == 412; }

bool is_temporary(const request_status& status) { return status.code == 429 || status.code >= 500; }

/// A proxy or a redirect has no problem type, and a node that does not know the route cannot serve a worker.
bool is_from_node(const request_status& status) {
  return status.ok() || (!status.type.empty() && status.code != 404 && status.code != 405);
}

/// The exit code if no retry can help. 404 is not among these: a proxy can send it during a deployment.
std::optional<int> fatal_code(const request_status& status) {
  if (status.code == 401 || status.code == 403) return exit_not_allowed;
  if (status.code == 400 || status.code == 414 || status.code == 421) return exit_usage;
  return std::nullopt;
}

std::string suspension_notice(const claimed_message& suspect) {
  return fmt::format("warning: claims are paused so that '{}' can run alone, because it has lost a worker and is on "
                     "its last attempt. A higher max_claims avoids this",
                     one_line(suspect.id, 255));
}

std::string grace_notice(const claimed_message& message, duration grace) {
  return fmt::format("warning: the grace period has ended, so '{}' is cancelled and will run again; --grace is {} s",
                     one_line(message.id, 255), grace / 1s);
}

} // namespace

worker_loop::worker_loop(loop_options options)
    : options_(std::move(options))
    , random_(options_.seed) {}

bool worker_loop::await_time(instant time, instant now) {
  if (time > now) wake_at_ = std::min(wake_at_, time);
  return time <= now;
}

duration worker_loop::next_back_off(unsigned& failures) {
  const auto delay = std::min(back_off_max, back_off_first * (std::int64_t{1} << failures));
  if (delay < back_off_max) ++failures;
  const auto most = static_cast<std::uint64_t>(delay.count());
  return duration{static_cast<std::int64_t>(random_.between(most / 2, most))};
}

void worker_loop::warn(const std::string& text) {
  if (std::ranges::count(warnings_, text) > 0) return;
  if (warnings_.size() == warnings_max) warnings_.clear();
  warnings_.push_back(text);
  actions_.notices.push_back(fmt::format("warning: {}; retrying", text.substr(0, text.find_last_not_of('.') + 1)));
}

void worker_loop::stop(loop_exit end, instant now) {
  if (!failure_ && end.code != exit_done) failure_ = std::move(end);
  if (grace_ends_) return;
  grace_ends_ = now + options_.grace;
  // A poll that waits for its retry may have claimed jobs. It gets one more attempt, so that they can be released.
  state_of(lane::poll).not_before = now;
}

void worker_loop::on_stop_signal(int number, instant now) {
  stop({}, now);
  if (first_signal_ != 0) {
    if (number != first_signal_ || now >= first_signal_at_ + duplicate_signal_time) grace_ends_ = now;
    return;
  }
  first_signal_ = number;
  first_signal_at_ = now;
  const auto running = std::ranges::count(jobs_, phase::running, [](const auto& job) { return job.second.state; });
  if (running > 0)
    actions_.notices.push_back(fmt::format("stopping; running jobs ({}) have {} s to finish, or until a second signal",
                                           running, options_.grace / 1s));
}

void worker_loop::pause_claims(instant until) { claims_paused_until_ = std::max(claims_paused_until_, until); }

void worker_loop::on_response(lane via, response reply, instant now) {
  auto& state = state_of(via);
  state.in_flight = false;
  has_reached_ = has_reached_ || is_from_node(reply.status);
  if (!reply.status.ok()) return on_failure(via, reply, now);
  has_succeeded_ = true;
  unauthorized_since_.reset();
  const auto sent = state;
  state.open.reset();
  if (!sent.open) return;
  if (via == lane::extend) return on_extended(*sent.open, reply, now);
  on_settled(*sent.open, reply, now);
  if (sent.open->limit > 0) on_claimed(sent, reply, now);
}

void worker_loop::on_failure(lane via, const response& reply, instant now) {
  auto& state = state_of(via);
  const auto& status = reply.status;
  if (!state.open) return;
  if (via == lane::poll && grace_ends_) return state.open.reset();
  if (status.code == 413 && shrink_report(*state.open)) return state.open.reset();
  auto code = fatal_code(status);
  if (status.code == 401 && has_succeeded_ && reply.is_key_replaceable) { // the new key may be late
    if (!unauthorized_since_) unauthorized_since_ = now;
    if (now < *unauthorized_since_ + options_.hide) code.reset();
  }
  if (!code && !has_reached_ && ++unreached_ >= options_.endpoints) {
    if (options_.exit_when_empty) code = exit_unreachable;
    if (reply.is_misconfigured) code = exit_usage;
  }
  if (code) {
    stop({*code, status.text}, now);
    // If it was only the claim that was refused, the running jobs can still be finished.
    if (state.open->limit == 0) {
      is_locked_out_ = true;
      grace_ends_ = now;
    }
    return state.open.reset();
  }
  warn(status.text);
  if (state.open->endpoint == endpoint_) endpoint_ = (endpoint_ + 1) % options_.endpoints;
  auto delay = std::max(next_back_off(state.failures), reply.retry_after.value_or(0ms));
  // Claims expire while these wait, and so does the time for a late key.
  if (via != lane::poll || status.code == 401) delay = std::min(delay, options_.hide / 6);
  state.not_before = now + delay;
  if (via == lane::extend) state.open.reset();
}

bool worker_loop::shrink_report(const request& sent) {
  if (std::ranges::all_of(sent.entries, [](const auto& each) { return each.result.value.json.empty(); })) return false;
  for (const auto& entry : sent.entries) {
    const auto job = jobs_.find(entry.job);
    if (job == jobs_.end()) continue;
    job->second.ends_batch = true;
    if (sent.entries.size() > 1) continue;
    job->second.result.value = {.omitted = omitted_too_large};
    add_note(job->second.result, "its result was left out, because the request was refused as too large");
  }
  return true;
}

void worker_loop::on_extended(const request& sent, const response& reply, instant now) {
  auto& state = state_of(lane::extend);
  bool must_retry = false;
  for (std::size_t index = 0; index < sent.entries.size(); ++index) {
    const auto job = jobs_.find(sent.entries[index].job);
    if (job == jobs_.end()) continue;
    const auto& status = reply.results.at(index).status;
    // The outcome of a finished job may have overtaken the extension.
    if (status.ok() || (is_claim_gone(status) && job->second.state == phase::finished)) {
      job->second.confirmed = state.first_sent;
      if (job->second.progress == sent.entries[index].progress) job->second.progress.clear();
    } else if (is_claim_gone(status)) {
      lose(job);
    } else {
      must_retry = true;
    }
  }
  if (must_retry)
    state.not_before = now + std::min(next_back_off(state.failures), options_.hide / 6);
  else
    state.failures = 0;
}

void worker_loop::on_settled(const request& sent, const response& reply, instant now) {
  state_of(sent.via).failures = 0;
  for (std::size_t index = 0; index < sent.entries.size(); ++index) {
    const auto job = jobs_.find(sent.entries[index].job);
    if (job == jobs_.end()) continue;
    const auto& entry = reply.results.at(index);
    auto& result = job->second.result;
    if (entry.status.type == "/problems/no-dead-letter") {
      result.kind = outcome::retry;
      result.after = no_dead_letter_delay_s;
      if (!std::exchange(has_explained_reject_, true))
        actions_.notices.push_back(fmt::format(
            "warning: {0} has no dead-letter queue that accepts rejected jobs, so they are retried after an hour. To "
            "set one, run: burrow queue settings {0} dead_letter.queue=NAME dead_letter.max_claims=5",
            options_.queue));
    } else if (entry.status.ok() || entry.status.code == 404) { // 404 also follows an attempt whose response was lost
      forget(job, name_of(result.kind), entry);
    } else if (is_temporary(entry.status) && now < job->second.confirmed + options_.hide) {
      warn(entry.status.text);
      job->second.report_at = now + std::min(next_back_off(job->second.report_failures), options_.hide / 6);
    } else {
      release_successors(job);
      forget(job, "lost", entry);
    }
  }
}

void worker_loop::on_claimed(const lane_state& sent, response& reply, instant now) {
  if (reply.take_error) return on_take_error(sent, *reply.take_error, now);
  take_failures_ = 0;
  if (!warnings_.empty() && start_failures_ == 0) {
    warnings_.clear();
    actions_.notices.emplace_back("claiming jobs again");
  }
  auto free = claimable();
  std::set<std::string> declined_groups;
  for (auto& message : reply.messages) {
    held_job job;
    if (reply.is_fifo) job.fifo_group = message.group;
    job.confirmed = sent.first_sent;
    job.received = job.started = now;
    job.risk = risk_of(message, reply.max_claims);
    job.message = std::make_shared<const claimed_message>(std::move(message));
    const bool was_suspended = isolation_.is_suspended();
    const bool is_admitted = isolation_.admit(job, now);
    if (!was_suspended && isolation_.is_suspended()) actions_.notices.push_back(suspension_notice(*job.message));
    if (free == 0) { // the claim allowed for declined jobs that are gone
      job.state = phase::finished;
      job.result = {.kind = outcome::release};
    } else if (is_admitted && !declined_groups.contains(job.fifo_group)) {
      --free;
    } else {
      decline(job, now);
      if (!job.fifo_group.empty()) declined_groups.insert(job.fifo_group);
    }
    jobs_.emplace(next_job_++, std::move(job));
  }
  if (!reply.messages.empty() || !sent.open) return;
  if (options_.exit_when_empty && sent.was_idle && jobs_.empty()) stop({}, now);
  // A node that is shutting down ends its polls early.
  if (sent.open->via == lane::poll) pause_claims(sent.first_sent + back_off_first);
}

void worker_loop::decline(held_job& job, instant now) {
  job.is_declined = true;
  job.state = phase::finished;
  job.result = {.kind = outcome::release};
  if (job.risk.is_last && !job.risk.has_lost_worker) {
    job.result.after = static_cast<std::uint64_t>(options_.hide / 1s);
    return;
  }
  ++declined_.count;
  declined_.pause_ends = now + declined_pause;
}

void worker_loop::check_suspension(instant now) {
  if (!isolation_.is_suspended()) return;
  // New jobs need no delay, because nothing is claimed until they can run.
  for (auto at = jobs_.begin(); at != jobs_.end(); ++at) {
    auto& job = at->second;
    if (job.state != phase::waiting || job.risk.has_lost_worker) continue;
    job.is_declined = true;
    job.state = phase::finished;
    job.result = {.kind = outcome::release};
    release_successors(at);
  }
  if (await_time(isolation_.quiet_at(), now)) isolation_.resume();
}

bool worker_loop::await_declined(instant now) {
  if (declined_.count == 0) return true;
  return await_time(declined_.pause_ends, now) &&
         std::ranges::none_of(jobs_, [](const auto& job) { return job.second.is_declined; });
}

void worker_loop::on_take_error(const lane_state& sent, const request_status& status, instant now) {
  if (const auto code = fatal_code(status)) return stop({*code, status.text}, now);
  if (status.type == "/problems/dedupe-full" && keyless_until_ <= now) {
    keyless_until_ = now + keyless_time;
    return;
  }
  if (status.type == "/problems/queue-paused" && options_.exit_when_empty && jobs_.empty()) {
    actions_.notices.emplace_back("warning: the queue is paused, so no job can be claimed");
    return stop({}, now);
  }
  warn(status.text);
  if (status.code >= 500) endpoint_ = (endpoint_ + 1) % options_.endpoints;
  pause_claims(now + next_back_off(take_failures_));
  auto& poll = state_of(lane::poll);
  const bool is_throttled_retry = status.type == "/problems/rate-limited" && sent.last_sent != sent.first_sent;
  if ((status.code < 500 && !is_throttled_retry) || grace_ends_ || poll.open) return;
  // The claim may have happened. Its retry must not delay later outcomes, so it becomes the poll.
  poll = sent;
  poll.not_before = claims_paused_until_;
  if (poll.open) poll.open->via = lane::poll;
}

void worker_loop::on_progress(std::uint64_t number, std::string json) {
  if (const auto job = jobs_.find(number); job != jobs_.end()) job->second.progress = std::move(json);
}

void worker_loop::on_result(std::uint64_t number, job_result result, instant now) {
  const auto found = jobs_.find(number);
  if (found == jobs_.end()) return;
  auto& job = found->second;
  if (result.never_started) {
    warn(result.error);
    if (claims_paused_until_ <= now) pause_claims(now + next_back_off(start_failures_));
    start_failures_ = std::max(start_failures_, 1U);
    if (options_.exit_when_empty && start_failures_ >= start_failures_max) stop({exit_failed, result.error}, now);
    --jobs_run_;
    result = {.kind = outcome::release};
  } else {
    start_failures_ = 0;
    job.elapsed = now - job.started;
    isolation_.on_job_ended(job);
    declined_.pause_ends = now;
    if (result.was_interrupted && job.cancelled == cancel_reason::timeout)
      result = {.kind = outcome::retry,
                .error = fmt::format("timed out after {} s{}{}", options_.job_timeout.value_or(0ms) / 1s,
                                     result.error.empty() ? "" : ": ", result.error)};
    else if (result.was_interrupted)
      result = {.kind = outcome::release};
  }
  if (job.cancelled == cancel_reason::lost) return forget(found, "lost", {});
  job.state = phase::finished;
  job.result = std::move(result);
  if (job.result.kind == outcome::done)
    job.progress.clear();
  else
    release_successors(found);
}

void worker_loop::cancel(std::uint64_t number, held_job& job, cancel_reason reason) {
  if (job.cancelled == cancel_reason::none) {
    actions_.cancels.push_back(number);
    if (reason == cancel_reason::shutdown) actions_.notices.push_back(grace_notice(*job.message, options_.grace));
  }
  if (job.cancelled == cancel_reason::none || reason == cancel_reason::lost) job.cancelled = reason;
}

void worker_loop::lose(job_map::iterator job) {
  if (job->second.cancelled == cancel_reason::lost) return;
  release_successors(job);
  if (job->second.state == phase::running)
    cancel(job->first, job->second, cancel_reason::lost);
  else
    jobs_.erase(job);
}

void worker_loop::release_successors(job_map::iterator job) {
  const auto& group = job->second.fifo_group;
  if (group.empty()) return;
  for (auto later = std::next(job); later != jobs_.end(); ++later) {
    if (later->second.state != phase::waiting || later->second.fifo_group != group) continue;
    later->second.state = phase::finished;
    later->second.result = {.kind = outcome::release};
  }
}

void worker_loop::forget(job_map::iterator job, std::string_view result, const entry_result& entry) {
  const auto& held = job->second;
  if (held.elapsed)
    actions_.reports.push_back(
        {held.message->id, held.message->attempt, result, entry.state, entry.hide, *held.elapsed, held.result.error});
  jobs_.erase(job);
}

void worker_loop::check_deadlines(instant now) {
  if (options_.max_jobs && jobs_run_ >= *options_.max_jobs && unfinished() == 0) stop({}, now);
  for (auto at = jobs_.begin(); at != jobs_.end(); ++at) {
    auto& job = at->second;
    if (job.state == phase::waiting && job.risk.is_suspect && await_time(job.received + options_.hide, now)) {
      decline(job, now); // another worker may be able to run it
      isolation_.expect_suspect(now);
      release_successors(at);
    }
    if (job.state == phase::waiting && grace_ends_) {
      job.state = phase::finished;
      job.result = {.kind = outcome::release};
    }
    if (job.state != phase::running || job.cancelled == cancel_reason::lost) continue;
    if (await_time(job.confirmed + options_.hide, now)) lose(at);
    if (options_.job_timeout && await_time(job.started + *options_.job_timeout, now))
      cancel(at->first, job, cancel_reason::timeout);
    if (grace_ends_ && await_time(*grace_ends_, now)) cancel(at->first, job, cancel_reason::shutdown);
  }
}

void worker_loop::start_jobs(instant now) {
  if (grace_ends_) return;
  std::set<std::string_view> ids, groups;
  for (auto& [number, job] : jobs_) {
    const bool is_first_of_id = ids.insert(job.message->id).second;
    const bool is_first_of_group = job.fifo_group.empty() || groups.insert(job.fifo_group).second;
    if (job.state != phase::waiting || !is_first_of_id || !is_first_of_group) continue;
    if (const auto time = isolation_.start_time(job); !time || !await_time(*time, now)) continue;
    if (now >= job.confirmed + options_.hide * 2 / 3) continue; // an extension comes first
    job.state = phase::running;
    job.started = now;
    ++jobs_run_;
    actions_.starts.push_back({number, job.message});
  }
}

std::size_t worker_loop::unfinished() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(jobs_, [](const auto& job) { return job.second.state != phase::finished; }));
}

std::size_t worker_loop::claimable() const {
  if (grace_ends_) return 0;
  const auto free = options_.concurrency - std::min(options_.concurrency, unfinished());
  if (!options_.max_jobs) return free;
  const auto waiting = std::ranges::count(jobs_, phase::waiting, [](const auto& job) { return job.second.state; });
  const auto planned = jobs_run_ + static_cast<std::uint64_t>(waiting);
  return std::min<std::uint64_t>(free, *options_.max_jobs - std::min(*options_.max_jobs, planned));
}

void worker_loop::open_request(request next, instant now) {
  auto& state = state_of(next.via);
  next.hide = options_.hide;
  // A node that does not respond must leave time to ask another.
  const duration timeout_min = next.via == lane::extend ? 1s : 3s;
  next.timeout = next.wait + std::min(options_.request_timeout, std::max(options_.hide / 3, timeout_min));
  if (next.limit > 0 && keyless_until_ <= now) next.key = fmt::format("{}-{}", options_.key_prefix, next_key_++);
  if (next.limit > 0) next.worker = options_.name;
  state.open = std::move(next);
  state.first_sent = now;
  state.was_idle = unfinished() == 0;
}

void worker_loop::plan_extension(instant now) {
  const auto& state = state_of(lane::extend);
  if (state.open || !await_time(state.not_before, now)) return;
  // Finished jobs are included, because their outcomes may take long to be confirmed.
  std::vector<std::pair<instant, std::uint64_t>> held;
  bool is_due = false;
  for (const auto& [number, job] : jobs_) {
    if (job.cancelled == cancel_reason::lost) continue;
    held.emplace_back(job.confirmed, number);
    auto interval = options_.hide / 3;
    if (job.message->is_named) interval = std::min(interval, silence_max);
    if (!job.progress.empty()) interval = job.state == phase::finished ? 0ms : std::min(interval, progress_interval);
    is_due = is_due || await_time(job.confirmed + interval, now);
  }
  if (!is_due) return;
  std::sort(held.begin(), held.end());
  held.resize(std::min(held.size(), entries_max));
  request next;
  next.via = lane::extend;
  for (const auto& [confirmed, number] : held) {
    const auto& job = jobs_.at(number);
    next.entries.push_back({number, job.message->id, job.message->receipt, {}, job.progress});
    if (job.message->is_named && job.state == phase::running) next.entries.back().running = now - job.started;
  }
  open_request(std::move(next), now);
}

void worker_loop::plan_settlement(instant now) {
  const auto& state = state_of(lane::settle);
  const bool is_polling = state_of(lane::poll).open.has_value();
  if (grace_ends_ && is_polling && !is_poll_closed_) return; // it would claim what is released
  if (state.open || !await_time(state.not_before, now)) return;
  request next;
  std::size_t results_bytes = 0;
  for (const auto& [number, job] : jobs_) {
    if (job.state != phase::finished || !await_time(job.report_at, now)) continue;
    // An outcome waits for the job's last progress, which the next attempt may need.
    if (!job.progress.empty() && !await_time(job.confirmed + options_.hide, now)) continue;
    next.entries.push_back({number, job.message->id, job.message->receipt, job.result});
    if (job.message->is_named && job.message->keeps_reports && job.result.kind == outcome::done)
      next.entries.back().running = job.elapsed;
    results_bytes += job.result.value.json.size();
    if (job.ends_batch || next.entries.size() == entries_max || results_bytes >= settled_results_bytes_max) break;
  }
  // Outcomes that cannot be reported must not pile up.
  const bool may_claim = !is_polling && jobs_.size() - unfinished() <= entries_max && claimable() > 0;
  if (may_claim && !isolation_.is_suspended() && await_declined(now) && await_time(claims_paused_until_, now))
    next.limit = std::min(claimable() + std::exchange(declined_, {}).count, entries_max);
  if (!next.entries.empty()) {
    next.via = lane::settle; // without a wait, because the results are needed now
  } else if (next.limit == 0) {
    return;
  } else if (options_.exit_when_empty) {
    next.wait = jobs_.empty() ? 0s : 1s;
  } else if (has_succeeded_) { // the first response shows that the key is valid, so it should come at once
    // The claim is counted from the start of the poll, so most of it should remain at the end.
    next.wait = std::clamp<duration>(std::chrono::floor<std::chrono::seconds>(options_.hide / 3), 1s, poll_wait_max);
  }
  open_request(std::move(next), now);
}

void worker_loop::send_requests(instant now) {
  for (auto& state : lanes_) {
    if (!state.open || state.in_flight || !await_time(state.not_before, now)) continue;
    state.in_flight = true;
    state.last_sent = now;
    state.open->endpoint = endpoint_;
    actions_.requests.push_back(*state.open);
  }
}

void worker_loop::close_poll(instant now) {
  const auto& poll = state_of(lane::poll);
  if (!grace_ends_ || !poll.in_flight || is_poll_closed_ || !await_time(poll.last_sent + poll_open_time, now)) return;
  is_poll_closed_ = actions_.close_poll = true;
  state_of(lane::settle).not_before = now + poll_close_time;
}

void worker_loop::check_exit(instant now) {
  if (!grace_ends_ || unfinished() > 0) return;
  if (!give_up_at_) give_up_at_ = now + final_settle_time;
  if (is_locked_out_ || (jobs_.empty() && !state_of(lane::poll).open && !state_of(lane::settle).open))
    exit_ = failure_.value_or(loop_exit{});
  else if (await_time(*give_up_at_, now))
    exit_ =
        failure_.value_or(loop_exit{exit_unreachable, "no node confirmed the last outcomes; those jobs may run again"});
}

actions worker_loop::advance(instant now) {
  wake_at_ = now + 1min;
  check_suspension(now);
  start_jobs(now);
  check_deadlines(now);
  check_exit(now);
  if (!is_locked_out_ && !exit_) {
    plan_extension(now);
    plan_settlement(now);
    send_requests(now);
  }
  close_poll(now);
  return std::exchange(actions_, {});
}

} // namespace burrow::work
