#include "node/admin/health/queue_health.hpp"

#include "actors/gateway/api/references.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/health/stalled_delivery.hpp"
#include "node/admin/health/discard_views.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/survey/survey.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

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

// ---- the rules

bool has_current_details(const survey& all, const surveyed_queue& queue) {
  return queue.has_details && !queue.is_silent && !all.is_old &&
         (!queue.is_outdated || all.at < queue.read_at + details_good_for);
}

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

std::uint64_t failing_subscriptions(const survey& all, const surveyed_queue& source) {
  return static_cast<std::uint64_t>(std::ranges::count_if(all.deliveries_of(source), [&](const auto* delivery) {
    return severity_of(own_health(all, *delivery).verdict()) == health_severity::bad;
  }));
}

// ---- the texts

std::string attempts_sentence(const surveyed_queue& queue) {
  auto text = fmt::format("In the last minute, {} failed and {} finished.",
                          human_count(queue.stats.last_minute.failed, "attempt"),
                          human_count(queue.stats.last_minute.finished));
  if (queue.stats.retrying > 0)
    text += fmt::format(" {} will be retried.", human_count(queue.stats.retrying, "failed job"));
  return text;
}

std::string expiry_sentence(const surveyed_queue& queue) {
  return queue.summary().next_expiry.empty()
             ? ""
             : fmt::format(" The oldest expires at {}.", at_text(queue.summary().next_expiry.expires));
}

std::string wait_text(const surveyed_queue& queue, instant now) {
  return human_time(std::chrono::duration<double>(queue.waited(now)).count());
}

std::string shell_name(const queue_ref& name) { return advice_argument(name.tenant + '/' + name.queue); }

std::string command_for(std::string_view verb, const surveyed_queue& queue) {
  return fmt::format("burrow queue {} {}", verb, shell_name(queue.ref()));
}

std::string subscription_command(std::string_view verb, const surveyed_queue& delivery) {
  const queue_ref source = queue::source_of(delivery.ref());
  return fmt::format("burrow subscription {} {} {}", verb, shell_name(source),
                     delivery.name().substr(source.queue.size() + 1));
}

std::string step_for_failures(const surveyed_queue& queue) {
  if (queue.summary().is_delivery_queue) return "Check the receiver: " + subscription_command("show", queue);
  if (queue.stats.retrying == 0 && queue.stats.last_minute.rejected > 0 && !queue.settings.dead_letters.empty())
    return "Read the errors of the rejected jobs: burrow queue dead " +
           shell_name({queue.account, queue.settings.dead_letters});
  return "Check that jobs finish before their claims expire, and read their errors: " + command_for("errors", queue);
}

std::string step_for_discards(const surveyed_queue& queue) {
  const auto& counts = queue.summary().discards;
  const instant last = counts.unexpected.last;
  if (counts.of(queue::discard_reason::given_up).last == last)
    return "Fix the receiver or create the target queue, and give the subscription a dead-letter queue.";
  if (counts.of(queue::discard_reason::subscription_expired).last == last)
    return "Renew subscriptions before they expire, or create them with a ttl of 0.";
  if (queue.summary().is_delivery_queue)
    return "Fix the receiver or resume the subscription, or raise this queue's default_ttl.";
  return "Add workers, raise default_ttl or the messages' own ttl, or set a dead-letter rule with expired = true.";
}

std::string step_for_backlog(const surveyed_queue& queue, instant now) {
  if (queue.summary().is_delivery_queue) return step_for_failures(queue);
  if (queue.summary().rate_due > now) return "Raise the queue's rate, which limits its workers.";
  if (queue.summary().blocked == queue.summary().visible)
    return "Find the jobs that block their groups: " + command_for("messages", queue);
  return "Add workers, or find those that are stuck: " + command_for("takers", queue);
}

health_text explain_bad(health_state state, const survey& all, const surveyed_queue& queue) {
  switch (state) {
  case health_state::delivery_failing:
    return {"failing", fmt::format("The subscription {}; its backlog is {}.", failure_text(queue), queue.messages()),
            queue.summary().delivery.is_gone
                ? "Fix the receiver or the URL, then run " + subscription_command("resume", queue)
                : step_for_failures(queue)};
  case health_state::failing:
    return {"jobs failing", "Jobs are failing. " + attempts_sentence(queue), step_for_failures(queue)};
  case health_state::stalled:
    return {"stalled",
            fmt::format("The subscription is stalled: messages are due, but are not being sent; its backlog is {}.",
                        queue.messages()),
            step_for_failures(queue)};
  case health_state::stranded:
    if (!queue.oldest_is_dead_letter && queue.has_details)
      return {"holds messages",
              fmt::format("This topic holds {} that no subscription gets.", human_count(queue.messages(), "message")),
              "Once it has its subscriptions, publish them: " + republish_advice(queue.account, queue.name())};
    return {"holds dead letters", "This topic holds dead letters of other queues, and no subscription gets them.",
            fmt::format("Change the rule that sends them, then run {} --to QUEUE", command_for("redrive", queue))};
  case health_state::no_workers:
    return {"no workers",
            fmt::format("No worker has taken a message in the last minute, and the oldest has waited {}.",
                        wait_text(queue, all.at)),
            fmt::format("Start a worker, or mark the queue as having none: {} labels.workers=none",
                        command_for("settings", queue))};
  case health_state::full:
    return {"full", "The queue is full, and refuses inserts.", "Add workers, or raise max_messages or max_bytes."};
  default:
    return {"subscription failing",
            fmt::format("{} cannot deliver.", human_count(failing_subscriptions(all, queue), "subscription")),
            fmt::format("Check the receivers: burrow subscription list {}", shell_name(queue.ref()))};
  }
}

health_text explain_pause(const surveyed_queue& queue) {
  if (queue.summary().is_delivery_queue)
    return {"paused", "The subscription is paused.", "Resume it: " + subscription_command("resume", queue)};
  const std::string step = "Resume them: " + command_for("resume", queue);
  if (!queue.settings.take_paused) return {"inserts paused", "Inserts are paused.", step};
  if (!queue.settings.insert_paused) return {"takes paused", "Takes are paused.", step};
  return {"paused", "Inserts and takes are paused.", step};
}

health_text explain_dead_letters(std::string label, std::string_view subject, const surveyed_queue& holder) {
  return {std::move(label),
          fmt::format("{} holds {}.{}", subject, human_count(holder.messages(), "message"), expiry_sentence(holder)),
          "Fix their cause, then redrive or delete them: " + command_for("dead", holder)};
}

health_text explain_warning(health_state state, const survey& all, const surveyed_queue& queue) {
  switch (state) {
  case health_state::expiring:
    return {"expiring", expiry_note(queue.summary().next_expiry, all.at),
            queue.summary().is_delivery_queue ? "Fix the receiver, or resume the subscription."
                                              : "Add workers, or export the messages."};
  case health_state::discarded:
    return {"lost messages", discard_note(queue.summary().discards), step_for_discards(queue)};
  case health_state::paused: return explain_pause(queue);
  case health_state::retrying: return {"some jobs fail", attempts_sentence(queue), step_for_failures(queue)};
  case health_state::dead_letters: return explain_dead_letters("holds dead letters", "This dead-letter queue", queue);
  case health_state::has_dead_letters:
    return explain_dead_letters("has dead letters", "Its dead-letter queue", *all.dead_letter_queue_of(queue));
  case health_state::claim_limit:
    return {"at claim limit", "Messages wait because workers hold as many claims as max_claimed allows.",
            "Raise max_claimed, or find the workers that are stuck: " + command_for("takers", queue)};
  case health_state::behind:
    return {wait_text(queue, all.at) + " behind",
            fmt::format("The oldest visible message has waited {}.", wait_text(queue, all.at)),
            step_for_backlog(queue, all.at)};
  case health_state::growing:
    return {"growing", fmt::format("The queue grew by {:.0f} messages in the last minute.", queue.rise()),
            step_for_backlog(queue, all.at)};
  default:
    return {"no subscriptions", "No subscription gets the messages of this topic.",
            fmt::format("Add one: burrow subscription create {} --queue QUEUE", shell_name(queue.ref()))};
  }
}

health_text explain_unknown(const survey& all, const surveyed_queue& queue) {
  if (has_current_details(all, queue))
    return {"unknown", "This key cannot read its dead-letter queue.", "Use a key that covers both queues."};
  if (queue.is_silent)
    return {"unknown", "The queue did not respond, so its figures may be out of date.",
            "Try again. If it persists, an operator should run burrow status"};
  return {"unknown", "The queue has not been examined recently.", "Examine it now: " + command_for("show", queue)};
}

health_text explain_ok(health_state state, const surveyed_queue& queue) {
  switch (state) {
  case health_state::unattended: return {"no worker expected", "The queue is marked as having no worker."};
  case health_state::rate_limited: return {"rate limited", "The queue's rate limits its workers."};
  case health_state::blocked: return {"blocked", "All visible messages wait for earlier messages of their groups."};
  case health_state::working:
    return {"working", queue.is_topic() ? "Messages are being published." : "Messages are being processed."};
  case health_state::waiting: return {"waiting", "Messages are waiting to be taken or moved."};
  case health_state::delayed: return {"delayed", "All waiting messages are delayed."};
  default: return {"empty", queue.is_topic() ? "Nothing was published in the last minute." : "The queue is empty."};
  }
}

} // namespace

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

health_text explain_health(health_state state, const survey& all, const surveyed_queue& queue) {
  switch (severity_of(state)) {
  case health_severity::bad: return explain_bad(state, all, queue);
  case health_severity::warn: return explain_warning(state, all, queue);
  case health_severity::unknown: return explain_unknown(all, queue);
  case health_severity::ok: break;
  }
  return explain_ok(state, queue);
}

nlohmann::ordered_json health_json(health_state state, const survey& all, const surveyed_queue& queue) {
  const health_text text = explain_health(state, all, queue);
  return {{"state", health_name(state)},
          {"severity", health_name(severity_of(state))},
          {"label", text.label},
          {"cause", text.cause},
          {"next_step", text.next_step.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(text.next_step)}};
}

} // namespace burrow
