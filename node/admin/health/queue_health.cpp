#include "node/admin/health/queue_health.hpp"

#include "node/admin/health/stalled_delivery.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/survey/survey.hpp"

#include <algorithm>
#include <array>

namespace burrow {
namespace {

/// One or two failures in a quiet minute do not make a queue red.
constexpr std::uint64_t failing_attempts_min = 3;
/// A long back-off empties the last minute of attempts, so this many jobs that wait to retry also count as failing.
constexpr std::uint64_t failing_jobs_min = 10;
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

void add_attempt_states(queue_health& health, const surveyed_queue& queue, instant now) {
  const std::uint64_t finished = queue.stats.last_minute.finished, failed = queue.stats.last_minute.failed;
  const std::uint64_t stuck = finished == 0 && !queue.settings.take_paused ? queue.stats.retrying : 0;
  const bool most_fail = (failed >= failing_attempts_min && failed > finished) ||
                         (stuck >= failing_jobs_min && has_full_minute(queue, now));
  const bool some_fail = (failed > 0 && failed * attempts_per_failure >= failed + finished) || stuck > 0;
  if (most_fail && !queue.summary().is_delivery_queue)
    health.add_if(true, health_state::failing);
  else
    health.add_if(some_fail && !health.has(health_state::delivery_failing), health_state::retrying);
}

/// Why visible messages wait, in a queue that is meant to have workers.
void add_backlog_states(queue_health& health, const surveyed_queue& queue, instant now) {
  const duration waited = queue.waited(now);
  const bool is_overdue =
      queue.summary().visible > queue.summary().blocked && waited >= idle_queue_age && queue.summary().rate_due <= now;
  if (queue.summary().is_delivery_queue) {
    const delivery_flow flow{queue.summary().visible,   queue.summary().blocked,
                             queue.summary().claimed,   queue.summary().oldest_visible_since,
                             queue.summary().rate_due,  queue.stats.last_minute,
                             queue.settings.take_paused};
    health.add_if(is_stalled(flow, now), health_state::stalled);
  } else {
    // A worker that is busy with a long job takes nothing, but holds a claim.
    const bool has_workers =
        queue.summary().claimed + queue.stats.last_minute.claimed + queue.stats.last_minute.finished > 0;
    health.add_if(is_overdue && !has_workers && has_full_minute(queue, now), health_state::no_workers);
  }
  if (health.has(health_state::stalled) || health.has(health_state::no_workers)) return;
  health.add_if(is_overdue && queue.settings.max_claimed > 0 && queue.summary().claimed >= queue.settings.max_claimed,
                health_state::claim_limit);
  health.add_if(waited >= old_queue_age, health_state::behind);
  health.add_if(waited >= idle_queue_age && queue.rise() >= static_cast<double>(growth_in_60_s), health_state::growing);
}

void add_ordinary_states(queue_health& health, const surveyed_queue& queue, instant now) {
  const bool is_in_use = queue.summary().claimed + queue.stats.last_minute.finished +
                             (queue.is_topic() ? queue.stats.last_minute.inserted : 0) >
                         0;
  health.add_if(queue.settings.is_unattended, health_state::unattended);
  health.add_if(queue.summary().visible > 0 && queue.summary().rate_due > now, health_state::rate_limited);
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

  const bool is_full = (queue.settings.max_messages > 0 && queue.messages() >= queue.settings.max_messages) ||
                       (queue.settings.max_bytes > 0 && queue.summary().bytes >= queue.settings.max_bytes);
  health.add_if(is_full, health_state::full);
  health.add_if(queue.settings.insert_paused || queue.settings.take_paused, health_state::paused);
  add_attempt_states(health, queue, all.at);
  add_ordinary_states(health, queue, all.at);
  if (queue.is_topic() || queue.settings.is_unattended) return health;
  if (!queue.summary().is_delivery_queue && (queue.keeps_dead_letters || queue.oldest_is_dead_letter))
    health.add_if(queue.messages() > 0, health_state::dead_letters);
  else if (!queue.settings.take_paused)
    add_backlog_states(health, queue, all.at);
  return health;
}

} // namespace

bool has_current_details(const survey& all, const surveyed_queue& queue) {
  return queue.has_details && !queue.is_silent && !all.is_old &&
         (!queue.is_outdated || all.at < queue.read_at + details_good_for);
}

std::uint64_t failing_subscriptions(const survey& all, const surveyed_queue& source) {
  return static_cast<std::uint64_t>(std::ranges::count_if(all.deliveries_of(source), [&](const auto* delivery) {
    return severity_of(own_health(all, *delivery).verdict()) == health_severity::bad;
  }));
}

health_severity severity_of(health_state state) {
  if (state <= health_state::subscription_failing) return health_severity::bad;
  if (state < health_state::unknown) return health_severity::warn;
  return state == health_state::unknown ? health_severity::unknown : health_severity::ok;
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
                                                                 "paused",
                                                                 "retrying",
                                                                 "dead_letters",
                                                                 "has_dead_letters",
                                                                 "claim_limit",
                                                                 "behind",
                                                                 "growing",
                                                                 "no_subscriptions",
                                                                 "unknown",
                                                                 "unattended",
                                                                 "rate_limited",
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
  health.add_if(failing_subscriptions(all, queue) > 0, health_state::subscription_failing);
  return health;
}

} // namespace burrow
