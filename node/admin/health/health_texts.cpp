// The label, the cause and the next step of each state.
#include "node/admin/health/queue_health.hpp"
#include "actors/gateway/api/references.hpp"
#include "node/admin/common/cluster_names.hpp"
#include "node/admin/health/discard_views.hpp"
#include "node/admin/health/delivery_views.hpp"
#include "node/admin/health/part_texts.hpp"
#include "node/admin/survey/dead_letter_target.hpp"
#include "node/admin/survey/survey.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

bool waits_only_with_republished_jobs(const surveyed_queue& queue) {
  return queue.stats.republished > 0 && queue.stats.retrying == 0;
}

std::string attempts_sentence(const surveyed_queue& queue) {
  const auto& minute = queue.stats.last_minute;
  if (minute.failed == 0 && waits_only_with_republished_jobs(queue))
    return fmt::format("{} will be retried.", human_count(queue.stats.republished, "failed job"));
  const std::uint64_t finished = minute.finished - std::min(minute.finished, minute.republished);
  auto text = minute.failed > 0 || queue.stats.setbacks.failed == 0
                  ? fmt::format("In the last minute, {} failed and {} finished.", human_count(minute.failed, "attempt"),
                                human_count(finished))
                  : fmt::format("At least {} failed, and none has finished since.",
                                human_count(queue.stats.setbacks.failed, "job"));
  if (const auto retrying = queue.stats.retrying + queue.stats.republished; retrying > 0)
    text += fmt::format(" {} will be retried.", human_count(retrying, "failed job"));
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
  const auto target = dead_letter_target_of(queue.name(), queue.settings.dead_letters).queue;
  if (queue.stats.retrying == 0 && queue.stats.last_minute.rejected > 0 && !target.empty() && !queue.hides_dead_letters)
    return "Read the errors of the rejected jobs: burrow queue dead " + shell_name({queue.account, target});
  if (waits_only_with_republished_jobs(queue))
    return "Read their errors, and run them now once the cause is fixed: " + command_for("errors", queue);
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

/// The limits of groups are the cause if the workers alone would have met the expected_wait.
std::string step_for_long_wait(const surveyed_queue& queue, instant now) {
  const auto& expected = queue.settings.expected_wait;
  if (!expected || queue.waited_for_workers(now) >= *expected) return step_for_backlog(queue, now);
  const std::string for_holds = "Find the groups that release_holds_group holds: " + command_for("show", queue);
  const std::string for_rate = "Raise group_rate, which limits each group, or raise expected_wait.";
  const bool is_held = queue.stats.groups.held.count > 0, is_limited = queue.stats.groups.limited.count > 0;
  if (is_held && is_limited) return for_rate + ' ' + for_holds;
  return is_held || !queue.settings.has_group_rate ? for_holds : for_rate;
}

health_text explain_no_workers(const surveyed_queue& queue, instant now) {
  auto cause = fmt::format("No worker has taken a message in the last minute, and the oldest has waited {}.",
                           wait_text(queue, now));
  if (queue.settings.expected_wait)
    return {"no workers", cause + " That exceeds the queue's expected_wait.",
            "Check the job that empties the queue, or raise expected_wait."};
  return {"no workers", std::move(cause),
          fmt::format("Start a worker, set expected_wait for a periodic one, or mark the queue as having none: {} "
                      "labels.workers=none",
                      command_for("settings", queue))};
}

/// Of several limits, it names the one that affects the most queues.
health_text explain_full(const surveyed_queue& queue) {
  const auto has_reached = [reached = limits_reached(queue)](unsigned limit) { return (reached & limit) != 0; };
  if (has_reached(queue::room_limit::disk))
    return {"full", "Inserts were refused in the last minute, because a disk is nearly full.",
            "An operator should find the disk, and free or add space: burrow doctor"};
  if (has_reached(queue::room_limit::account))
    return {"full",
            fmt::format("Inserts were refused in the last minute by the account's limit of stored bytes{}.",
                        queue.messages() > 0 || queue.summary().has_settings ? "" : " or of queues"),
            "Remove messages from the account's queues, lower keep_finished_bytes where they keep finished jobs, or "
            "ask an operator to raise the limit."};
  if (has_reached(queue::room_limit::deduplication))
    return {"full",
            "Inserts were refused in the last minute by the limit of idempotency keys, deduplication ids or producers.",
            "Shorten dedupe_window, reuse producer names, or ask an operator to raise limits.idempotency_keys or "
            "limits.producers."};
  const char* const limit = has_reached(queue::room_limit::max_messages) ? "max_messages" : "max_bytes";
  return {"full",
          queue.stats.last_minute.refused_by != 0
              ? fmt::format("The queue is full: {} has refused inserts in the last minute.", limit)
              : fmt::format("The queue is full: it has reached {}, and refuses inserts.", limit),
          fmt::format("Add workers, or raise the limit: {} {}=N", command_for("settings", queue), limit)};
}

health_text explain_failing_subscriptions(const survey& all, const surveyed_queue& source) {
  const auto failing = failing_subscriptions(all, source);
  auto cause = fmt::format("{} cannot deliver.", human_count(failing.size(), "subscription"));
  if (failing.size() == 1 && is_failing(*failing.front(), all.at))
    cause += " It " + failure_text(*failing.front()) + '.';
  return {"subscription failing", std::move(cause),
          "Check the receivers: burrow subscription list " + shell_name(source.ref())};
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
  case health_state::no_workers: return explain_no_workers(queue, all.at);
  case health_state::full: return explain_full(queue);
  default: return explain_failing_subscriptions(all, queue);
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

health_text explain_paused_subscriptions(const survey& all, const surveyed_queue& source) {
  const auto paused = paused_subscriptions(all, source);
  std::uint64_t backlog = 0;
  for (const auto* const delivery : paused) backlog += delivery->messages();
  const bool is_single = paused.size() == 1;
  return {"subscription paused",
          fmt::format("{} {} paused, with a backlog of {}.", human_count(paused.size(), "subscription"),
                      is_single ? "is" : "are", human_count(backlog)),
          is_single ? explain_pause(*paused.front()).next_step
                    : "Find and resume them: burrow subscription list " + shell_name(source.ref())};
}

health_text explain_dead_letters(std::string label, std::string_view subject, const surveyed_queue& holder) {
  return {std::move(label),
          fmt::format("{} holds {}.{}", subject, human_count(holder.messages(), "message"), expiry_sentence(holder)),
          "Fix their cause, then redrive or delete them: " + command_for("dead", holder)};
}

health_text explain_stuck(const surveyed_queue& queue, instant now) {
  const bool is_delivery_queue = queue.summary().is_delivery_queue;
  if (queue.oldest_attempts >= stuck_attempts)
    return {"stuck", fmt::format("The oldest message has had {} attempts.", human_count(queue.oldest_attempts)),
            is_delivery_queue ? step_for_failures(queue)
                              : "Fix or delete that job, or limit attempts with a dead-letter rule. It is the first "
                                "in: " +
                                    command_for("messages", queue)};
  return {"stuck",
          fmt::format("A message has been visible for {}, and the oldest never expires.", wait_text(queue, now)),
          is_delivery_queue ? step_for_failures(queue)
                            : "Add workers, delete the messages, or mark the queue as having no worker: " +
                                  command_for("settings", queue) + " labels.workers=none"};
}

health_text explain_evicted_results(const surveyed_queue& queue) {
  return {"results evicted",
          fmt::format("Finished jobs and their results were evicted before keep_finished had passed, because they "
                      "reached keep_finished_bytes. They reach back only to {}.",
                      at_text(queue.summary().endings.kept_since)),
          fmt::format("Return smaller results, lower keep_finished, or raise the limit: {} keep_finished_bytes=N",
                      command_for("settings", queue))};
}

health_text explain_stalled_parts(const surveyed_queue& queue) {
  const auto [id, link] = queue.stats.parts.stalled.value_or(queue::stalled_parent{});
  const bool is_hidden = link.queue.empty();
  return {"parts stalled",
          fmt::format("The job {} waits for its parts in {}, and none has ended since {}: {}.", one_line(id, 255),
                      is_hidden ? "a queue that this key cannot read" : link.queue, at_text(link.progressed),
                      part_counts_text(link.counts)),
          fmt::format("Check that its live parts have workers, and read their errors{}: {}",
                      is_hidden ? " with a key that covers both queues" : "",
                      part_list_command(queue.ref(), id, "live"))};
}

health_text explain_warning(health_state state, const survey& all, const surveyed_queue& queue) {
  switch (state) {
  case health_state::expiring:
    return {"expiring", expiry_note(queue.summary().next_expiry, all.at),
            queue.summary().is_delivery_queue ? "Fix the receiver, or resume the subscription."
                                              : "Add workers, or export the messages."};
  case health_state::discarded:
    return {"lost messages", discard_note(queue.summary().discards), step_for_discards(queue)};
  case health_state::stuck: return explain_stuck(queue, all.at);
  case health_state::results_evicted: return explain_evicted_results(queue);
  case health_state::parts_stalled: return explain_stalled_parts(queue);
  case health_state::paused: return explain_pause(queue);
  case health_state::subscription_paused: return explain_paused_subscriptions(all, queue);
  case health_state::handed_back:
    return {"jobs handed back", "Workers only hand jobs back, and none has finished since that began.",
            "Check that the application behind the workers is up, and why it postpones jobs."};
  case health_state::retrying:
  case health_state::republished: return {"some jobs fail", attempts_sentence(queue), step_for_failures(queue)};
  case health_state::dead_letters: return explain_dead_letters("holds dead letters", "This dead-letter queue", queue);
  case health_state::has_dead_letters:
    return explain_dead_letters("has dead letters", "Its dead-letter queue", *all.dead_letter_queue_of(queue));
  case health_state::claim_limit:
    return {"at claim limit", "Messages wait because workers hold as many claims as max_claimed allows.",
            "Raise max_claimed, or find the workers that are stuck: " + command_for("takers", queue)};
  case health_state::behind:
    return {wait_text(queue, all.at) + " behind",
            fmt::format("The oldest visible message has waited {}.", wait_text(queue, all.at)),
            step_for_long_wait(queue, all.at)};
  case health_state::growing:
    return {"growing", fmt::format("The queue grew by {:.0f} messages in the last minute.", queue.rise()),
            step_for_backlog(queue, all.at)};
  default:
    return {"no subscriptions", "No subscription gets the messages of this topic.",
            fmt::format("Add one: burrow subscription create {} --queue QUEUE", shell_name(queue.ref()))};
  }
}

health_text explain_unknown(health_state state, const survey& all, const surveyed_queue& queue) {
  if (state == health_state::checking)
    return {
        "looking for workers",
        fmt::format("The oldest message has waited {}. The queue's leader is new, and is still looking for workers.",
                    wait_text(queue, all.at)),
        "Check again in a minute: " + command_for("show", queue)};
  if (has_current_details(all, queue))
    return {"unknown", "This key cannot read its dead-letter queue.", "Use a key that covers both queues."};
  if (queue.is_silent)
    return {"unknown", "The queue did not respond, so its figures may be out of date.",
            "Try again. If it persists, an operator should run burrow status"};
  return {"unknown", "The queue has not been examined recently.", "Examine it now: " + command_for("show", queue)};
}

std::string waiting_groups_sentence(const queue::waiting_groups& groups, std::string_view reason) {
  if (groups.count == 1) return fmt::format("1 group is {} until {}.", reason, at_text(groups.first_until));
  return fmt::format("{} groups are {}, the first until {}.", human_count(groups.count), reason,
                     at_text(groups.first_until));
}

health_text explain_delays(const surveyed_queue& queue) {
  const std::uint64_t parents = queue.stats.parts.waiting;
  if (parents == 0) return {"delayed", "All waiting messages are delayed."};
  return {"waiting for parts",
          fmt::format("{} for parts.{}", parents == 1 ? "1 job waits" : human_count(parents) + " jobs wait",
                      queue.summary().delayed > parents ? " The other messages are delayed." : "")};
}

health_text explain_ok(health_state state, const surveyed_queue& queue) {
  switch (state) {
  case health_state::unattended: return {"no worker expected", "The queue is marked as having no worker."};
  case health_state::rate_limited: return {"rate limited", "The queue's rate limits its workers."};
  case health_state::groups_held:
    return {"groups held", waiting_groups_sentence(queue.stats.groups.held, "held by a release")};
  case health_state::groups_limited:
    return {"groups limited", waiting_groups_sentence(queue.stats.groups.limited, "limited by group_rate")};
  case health_state::blocked: return {"blocked", "All visible messages wait for earlier messages of their groups."};
  case health_state::working:
    return {"working", queue.is_topic() ? "Messages are being published." : "Messages are being processed."};
  case health_state::waiting: return {"waiting", "Messages are waiting to be taken or moved."};
  case health_state::delayed: return explain_delays(queue);
  default: return {"empty", queue.is_topic() ? "Nothing was published in the last minute." : "The queue is empty."};
  }
}

} // namespace

health_text explain_health(health_state state, const survey& all, const surveyed_queue& queue) {
  switch (severity_of(state)) {
  case health_severity::bad: return explain_bad(state, all, queue);
  case health_severity::warn: return explain_warning(state, all, queue);
  case health_severity::unknown: return explain_unknown(state, all, queue);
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
