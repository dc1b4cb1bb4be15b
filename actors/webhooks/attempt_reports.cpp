#include "actors/webhooks/attempt_reports.hpp"

#include "cluster/base/time_format.hpp"
#include "cluster/queue/types/discard_counts.hpp"

#include <algorithm>
#include <utility>

namespace burrow::webhooks {
namespace {

/// Each report rewrites the subscription's record, so a busy subscription that only succeeds reports less often.
constexpr duration report_every{1'000}, report_deliveries_every{10'000};
/// A receiver that keeps failing and recovering must not fill the log.
constexpr duration log_failure_every{600'000};

/// Only the sender knows of a pause, so the last attempt says when it ends.
std::string last_attempt_error(const attempt_outcome& outcome) {
  if (!outcome.retry_after) return outcome.error;
  return "the receiver asked for a pause until " +
         format_time(outcome.ended + *outcome.retry_after, time_format::seconds);
}

} // namespace

void attempt_reports::add(const queue::message& message, const attempt_outcome& outcome) {
  unreported_ = outcome;
  queue::add_recent_attempt(recent_,
                            {outcome.ended, outcome.status, outcome.error,
                             static_cast<std::uint32_t>(outcome.elapsed.count()), message.claims, message.id.text26()});
}

duration attempt_reports::due() const {
  if (!changes_.empty()) return duration{0};
  if (!unreported_) return duration::max();
  if (!reported_) return duration{0};
  const bool is_routine = reported_->kind == outcome_kind::delivered && recent_.size() == queue::recent_attempts_max &&
                          std::ranges::all_of(recent_, &queue::delivery_attempt::is_delivered);
  return reported_at_ + (is_routine ? report_deliveries_every : report_every);
}

queue::subscribe& attempt_reports::add_change(duration now) {
  auto& change = changes_.emplace_back(queue::subscribe{.action = queue::subscribe_action::change});
  if (!unreported_) return change;
  change.attempt = queue::delivery_attempt{.status = unreported_->status, .error = last_attempt_error(*unreported_)};
  change.attempts = std::exchange(recent_, {});
  reported_ = std::exchange(unreported_, std::nullopt);
  reported_at_ = now;
  return change;
}

void attempt_reports::add_problem(std::string problem) {
  changes_.push_back(
      {.action = queue::subscribe_action::change, .attempt = queue::delivery_attempt{.error = std::move(problem)}});
}

void attempt_reports::pause_as_gone(std::uint64_t revision, duration now) {
  queue::subscribe& change = add_change(now);
  change.attempt = queue::delivery_attempt{.status = queue::status_gone,
                                           .error = "the subscription was paused because the receiver is gone"};
  change.paused = true;
  change.if_revision = revision; // a late or repeated pause must not undo a resume
}

std::vector<queue::subscribe> attempt_reports::take(duration now, bool takes_all) {
  if (unreported_ && (takes_all || due() <= now)) add_change(now);
  return std::exchange(changes_, {});
}

void failure_log::add(const destination& to, const attempt_outcome& outcome, duration now) {
  failures_ = outcome.kind == outcome_kind::delivered ? 0 : failures_ + 1;
  if (failures_ == 0 && std::exchange(has_logged_failure_, false)) write(to, "is delivering again");
  if (failures_ < queue::delivery_health::failing_after || now < next_failure_at_) return;
  has_logged_failure_ = true;
  next_failure_at_ = now + log_failure_every;
  write(to, "is failing: " + outcome.describe());
}

void failure_log::write(const destination& to, const std::string& text) {
  lines_.push_back("webhook " + queue::describe_queue(to.delivery_queue, true) + ' ' + text);
}

} // namespace burrow::webhooks
