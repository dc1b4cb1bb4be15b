#include "node/admin/health/queue_health.hpp"

#include "node/admin/health/stalled_delivery.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/survey/survey.hpp"

#include <algorithm>
#include <array>

namespace burrow {
namespace {

/// One or two failures do not make a queue red.
constexpr std::uint64_t failures_min = 3;
/// Nor do the few bad jobs that remain of a healthy batch. A partition remembers no more than this.
constexpr std::uint64_t failing_jobs_min = 8;
/// A console receives up to this many messages and leaves them. That many errors from workers are no accident.
constexpr std::uint64_t page_of_jobs = 10;
/// A worker that stops releases its jobs too, but only once.
constexpr duration handed_back_after = std::chrono::minutes(1);
/// A queue warns if one attempt of this many fails.
constexpr std::uint64_t attempts_per_failure = 10;
constexpr duration discard_warning_lasts = std::chrono::hours(24);
/// Rates cover a minute, so older ones say nothing about a queue that has changed since.
constexpr duration details_good_for = std::chrono::minutes(1);

/// These need only a listing, and remain true while a shard is silent.
void add_lasting_states(queue_health& health, const survey& all, const surveyed_queue& queue) {
  const auto& unexpected = queue.summary().discards.unexpected;
  health.add_if(is_failing(queue, all.at), health_state::delivery_failing);
  health.add_if(queue.is_topic() && queue.messages() > 0, health_state::stranded);
  health.add_if(queue.summary().next_expiry.warns(all.at), health_state::expiring);
  health.add_if(unexpected.count > 0 && all.at < unexpected.last + discard_warning_lasts, health_state::discarded);
  health.add_if(queue.is_topic() && queue.summary().subscriptions == 0, health_state::no_subscriptions);
}

/// After a restart or an election, a count of 0 does not mean that nothing happened.
bool has_full_minute(const surveyed_queue& queue, instant now) { return queue.minute_full_at <= now; }

/// A worker that is busy with a long job takes nothing, but holds a claim.
bool has_workers(const surveyed_queue& queue) {
  return queue.summary().claimed + queue.stats.last_minute.claimed + queue.stats.last_minute.finished > 0;
}

/// Whether a message that a worker could take has waited too long.
bool is_overdue(const surveyed_queue& queue, instant now) {
  const auto& summary = queue.summary();
  return summary.visible > summary.blocked && summary.rate_due <= now &&
         queue.waited_for_workers(now) >= queue.settings.expected_wait.value_or(idle_queue_age);
}

/// The setbacks since a job last finished, if they say anything about the workers. A busy queue has some between any
/// two jobs. In a queue that needs no workers, they come from people who have looked at messages, unless there are
/// errors.
queue::setback_counts lasting_setbacks(const surveyed_queue& queue) {
  const bool is_only_inspected =
      (queue.settings.is_unattended || queue.is_dead_letter_queue()) && queue.stats.retrying == 0;
  if (queue.stats.last_minute.finished > 0 || queue.settings.take_paused || is_only_inspected) return {};
  // The record lacks the jobs that failed before the upgrade, or before a single success, and keeps only a few.
  auto setbacks = queue.stats.setbacks;
  setbacks.failed = std::max(setbacks.failed, queue.stats.retrying);
  return setbacks;
}

bool most_attempts_fail(const queue::activity& minute) {
  const std::uint64_t only_inspected = minute.dead == 0 ? std::min(minute.abandoned, page_of_jobs) : 0;
  const std::uint64_t failed = minute.failed - minute.republished; // those cause at most a warning
  return failed >= failures_min + only_inspected && failed > minute.finished;
}

/// As for lasting_setbacks(), a job that has succeeded meanwhile shows that the workers are not at fault.
bool has_lasting_republished_jobs(const surveyed_queue& queue) {
  const auto& minute = queue.stats.last_minute;
  return queue.stats.republished > 0 && minute.finished <= minute.republished && !queue.settings.take_paused;
}

bool jobs_keep_failing(const surveyed_queue& queue, instant now) {
  const auto setbacks = lasting_setbacks(queue);
  // Only the first job of a `fifo` group can fail, so the jobs behind it count too.
  const bool are_many =
      setbacks.failed_twice >= failures_min && setbacks.failed_twice + queue.summary().blocked >= failing_jobs_min;
  if (are_many && (has_workers(queue) || queue.summary().delayed > queue.stats.parts.waiting)) return true;
  // The alert must not wait for the end of a long back-off.
  return setbacks.failed > 0 && queue.stats.retrying >= page_of_jobs && has_full_minute(queue, now);
}

/// A single job may be waiting for something. But a worker with one slot gets the same job each time, while others
/// wait. A single held group is one customer's limit, and has a state of its own.
bool jobs_are_handed_back(const surveyed_queue& queue, instant now) {
  if (queue.stats.groups.held.count == 1) return false;
  const auto setbacks = lasting_setbacks(queue);
  const bool runs_long_jobs = queue.summary().claimed > 0 && queue.stats.last_minute.claimed == 0;
  return setbacks.released_for >= handed_back_after && !runs_long_jobs &&
         (setbacks.released > 1 || is_overdue(queue, now));
}

void add_attempt_states(queue_health& health, const surveyed_queue& queue, instant now) {
  const auto& minute = queue.stats.last_minute;
  const bool most_fail =
      !queue.summary().is_delivery_queue && (most_attempts_fail(minute) || jobs_keep_failing(queue, now));
  const auto is_large_share = [&](std::uint64_t failed) {
    return failed > 0 && failed * attempts_per_failure >= failed + minute.finished;
  };
  const bool some_fail = lasting_setbacks(queue).failed > 0 || is_large_share(minute.failed - minute.republished);
  const bool is_failing = most_fail || health.has(health_state::delivery_failing);
  health.add_if(most_fail, health_state::failing);
  health.add_if(some_fail && !is_failing, health_state::retrying);
  health.add_if(!some_fail && !is_failing && (has_lasting_republished_jobs(queue) || is_large_share(minute.failed)),
                health_state::republished);
  health.add_if(jobs_are_handed_back(queue, now), health_state::handed_back);
}

/// Why visible messages wait, in a queue that is meant to have workers.
void add_backlog_states(queue_health& health, const surveyed_queue& queue, instant now) {
  const auto& summary = queue.summary();
  const auto& settings = queue.settings;
  if (summary.is_delivery_queue) {
    const delivery_flow flow{
        summary.visible,  summary.blocked,         summary.claimed,     summary.oldest_visible_since,
        summary.rate_due, queue.stats.last_minute, settings.take_paused};
    health.add_if(is_stalled(flow, now), health_state::stalled);
  } else {
    health.add_if(is_overdue(queue, now) && !has_workers(queue),
                  has_full_minute(queue, now) ? health_state::no_workers : health_state::checking);
  }
  // These explain the backlog already.
  for (const auto cause :
       {health_state::stalled, health_state::no_workers, health_state::checking, health_state::handed_back})
    if (health.has(cause)) return;

  const duration waited = queue.waited_for_workers(now);
  const bool is_at_claim_limit = settings.max_claimed > 0 && summary.claimed >= settings.max_claimed;
  const bool has_grown = queue.rise() >= static_cast<double>(growth_in_60_s);
  health.add_if(is_at_claim_limit && is_overdue(queue, now), health_state::claim_limit);
  // An expected_wait applies whatever keeps the messages waiting.
  health.add_if(settings.expected_wait ? queue.waited(now) >= *settings.expected_wait : waited >= old_queue_age,
                health_state::behind);
  health.add_if(has_grown && waited >= settings.expected_wait.value_or(idle_queue_age), health_state::growing);
}

bool is_stuck(const surveyed_queue& queue, instant now) {
  const duration wait_max = std::max(stuck_age, queue.settings.expected_wait.value_or(stuck_age));
  return queue.oldest_attempts >= stuck_attempts || (queue.oldest_never_expires && queue.waited(now) >= wait_max);
}

void add_ordinary_states(queue_health& health, const surveyed_queue& queue, instant now) {
  const bool is_in_use = queue.summary().claimed + queue.stats.last_minute.finished +
                             (queue.is_topic() ? queue.stats.last_minute.inserted : 0) >
                         0;
  health.add_if(queue.settings.is_unattended, health_state::unattended);
  health.add_if(queue.summary().visible > 0 && queue.summary().rate_due > now, health_state::rate_limited);
  health.add_if(queue.stats.groups.held.count > 0 && queue.messages() > 0, health_state::groups_held);
  health.add_if(queue.stats.groups.limited.count > 0 && queue.summary().blocked > 0, health_state::groups_limited);
  health.add_if(queue.summary().visible > 0 && queue.summary().blocked == queue.summary().visible,
                health_state::blocked);
  health.add_if(is_in_use, health_state::working);
  health.add_if(queue.summary().visible + queue.summary().moving > 0, health_state::waiting);
  health.add_if(queue.summary().delayed > 0, health_state::delayed);
}

queue_health own_health(const survey& all, const surveyed_queue& queue) {
  queue_health health;
  add_lasting_states(health, all, queue);
  health.add_if(!has_current_details(all, queue), health_state::unknown);
  if (health.has(health_state::unknown)) return health;

  health.add_if(limits_reached(queue) != 0, health_state::full);
  health.add_if(queue.settings.insert_paused || queue.settings.take_paused, health_state::paused);
  health.add_if(all.at < queue.evicted_until, health_state::results_evicted);
  health.add_if(queue.stats.parts.stalled.has_value(), health_state::parts_stalled);
  add_attempt_states(health, queue, all.at);
  add_ordinary_states(health, queue, all.at);
  if (queue.is_topic() || queue.settings.is_unattended) return health;
  if (queue.is_dead_letter_queue()) {
    health.add_if(queue.messages() > 0, health_state::dead_letters);
  } else if (!queue.settings.take_paused) {
    health.add_if(is_stuck(queue, all.at), health_state::stuck);
    add_backlog_states(health, queue, all.at);
  }
  return health;
}

} // namespace

bool has_current_details(const survey& all, const surveyed_queue& queue) {
  return queue.has_details && !queue.is_silent && !all.is_old &&
         (!queue.is_outdated || all.at < queue.read_at + details_good_for);
}

unsigned limits_reached(const surveyed_queue& queue) {
  const auto& settings = queue.settings;
  unsigned reached = queue.stats.last_minute.refused_by;
  if (settings.max_messages > 0 && queue.messages() >= settings.max_messages)
    reached |= queue::room_limit::max_messages;
  if (settings.max_bytes > 0 && queue.summary().bytes >= settings.max_bytes) reached |= queue::room_limit::max_bytes;
  return reached;
}

std::vector<const surveyed_queue*> failing_subscriptions(const survey& all, const surveyed_queue& source) {
  auto deliveries = all.deliveries_of(source);
  std::erase_if(deliveries, [&](const auto* delivery) {
    return severity_of(own_health(all, *delivery).verdict()) != health_severity::bad;
  });
  return deliveries;
}

std::vector<const surveyed_queue*> paused_subscriptions(const survey& all, const surveyed_queue& source) {
  auto deliveries = all.deliveries_of(source);
  // One that a 410 has paused counts as failing.
  std::erase_if(deliveries, [](const auto* delivery) {
    return !delivery->settings.take_paused || delivery->summary().delivery.is_gone;
  });
  return deliveries;
}

health_severity severity_of(health_state state) {
  if (state <= health_state::subscription_failing) return health_severity::bad;
  if (state < health_state::checking) return health_severity::warn;
  return state <= health_state::unknown ? health_severity::unknown : health_severity::ok;
}

std::string_view health_name(health_state state) {
  static constexpr auto names = std::to_array<std::string_view>({"delivery_failing",
                                                                 "failing",
                                                                 "stalled",
                                                                 "stranded",
                                                                 "no_workers",
                                                                 "full",
                                                                 "subscription_failing",
                                                                 "expiring",
                                                                 "discarded",
                                                                 "stuck",
                                                                 "results_evicted",
                                                                 "parts_stalled",
                                                                 "paused",
                                                                 "subscription_paused",
                                                                 "retrying",
                                                                 "handed_back",
                                                                 "dead_letters",
                                                                 "has_dead_letters",
                                                                 "claim_limit",
                                                                 "behind",
                                                                 "growing",
                                                                 "retrying",
                                                                 "no_subscriptions",
                                                                 "checking",
                                                                 "unknown",
                                                                 "unattended",
                                                                 "rate_limited",
                                                                 "groups_held",
                                                                 "groups_limited",
                                                                 "blocked",
                                                                 "working",
                                                                 "waiting",
                                                                 "delayed",
                                                                 "empty"});
  static_assert(names.size() == static_cast<std::size_t>(health_state::empty) + 1);
  return names.at(static_cast<std::size_t>(state));
}

std::string_view health_name(health_severity level) {
  static constexpr std::array<std::string_view, 4> names{"ok", "unknown", "warn", "bad"};
  return names.at(static_cast<std::size_t>(level));
}

std::vector<health_state> queue_health::problems() const {
  std::vector<health_state> found;
  for (unsigned i = 0; i <= static_cast<unsigned>(health_state::unknown); ++i)
    if (const auto state = static_cast<health_state>(i); has(state)) found.push_back(state);
  return found;
}

queue_health judge_queue(const survey& all, const surveyed_queue& queue) {
  queue_health health = own_health(all, queue);
  const auto* const holder = all.dead_letter_queue_of(queue);
  health.add_if(holder != nullptr && holder->messages() > 0 && !holder->settings.is_unattended,
                health_state::has_dead_letters);
  health.add_if(queue.hides_dead_letters, health_state::unknown);
  health.add_if(!failing_subscriptions(all, queue).empty(), health_state::subscription_failing);
  health.add_if(!paused_subscriptions(all, queue).empty(), health_state::subscription_paused);
  return health;
}

} // namespace burrow
