#include "actors/gateway/delivery/consumer.hpp"

#include "actors/gateway/webhooks/retry.hpp"
#include "cluster/base/limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::webhooks {
namespace {

/// A request that starts later than this after the claim might outlast it.
constexpr duration start_within = claim_time - request_timeout - duration{5'000};
/// Prefetching grows while messages are delivered this soon after their claim. It hides the sync of each claim.
constexpr duration quick_delivery{500};
constexpr std::size_t prefetch_max = 248, claimed_max = prefetch_max + requests_per_subscription;
/// The memory of a take. A message that needs more is large, and is taken alone.
constexpr std::size_t take_bytes = std::size_t{256} * 1024;
/// After this many failures in a row, requests go one at a time with a pause between them.
constexpr std::size_t failing_after = 5;
constexpr duration failing_pause{100}, responsive_for{1'000};
/// After a Retry-After requests go one at a time, and one more for each this many deliveries.
constexpr std::size_t deliveries_per_request = 4;
/// No notice announces the end of a delay, so the consumer looks for it.
constexpr duration look_soon{1'000}, look_delay_min{10}, look_delay_max{60'000};
/// How often the last status is logged, if it changes and if it does not.
constexpr duration report_changed_every{1'000}, report_same_every{60'000};
constexpr std::uint16_t status_gone = 410;

/// Without the number of claims, which the queue lowers when a claim expires: a late removal must still succeed.
queue::target receipt_of(const queue::message& message) {
  queue::target out;
  out.id = message.shown_id();
  out.guard.receipt = message.claim;
  out.guard.receipt_place = message.place;
  return out;
}

bool can_be_dead_lettered(const queue::message& message) {
  return !message.dead_letter || message.dead_letter->hops < limits::dead_letter_hops_max;
}

} // namespace

consumer::consumer(destination_ptr to, duration now) { update(std::move(to), now); }

/// Unclaiming, unlike releasing, does not count as an attempt.
void consumer::unclaim(const queue::message& message) {
  auto* const last = commands_.empty() ? nullptr : std::get_if<queue::unclaim>(&commands_.back().what);
  if (last != nullptr && last->claim == message.claim) return last->places.push_back(message.place);
  commands_.push_back({to_->delivery_queue, {}, queue::unclaim{message.claim, {message.place}}});
  ++open_unclaims_;
}

template <class Predicate>
void consumer::unclaim_if(Predicate matches) {
  for (const auto& one : claimed_) {
    if (!matches(one)) continue;
    unclaim(one.message);
    claimed_bytes_ -= one.memory.bytes;
    memory_[one.memory.kind] -= one.memory.bytes;
  }
  std::erase_if(claimed_, matches);
}

void consumer::unclaim_all_with(const queue::message& message) {
  unclaim(message);
  unclaim_if([](const auto&) { return true; });
}

void consumer::update(destination_ptr to, duration now) {
  const auto before = std::exchange(to_, std::move(to));
  is_retired_ = false;
  look_at_ = now;
  if (before && before->view.revision == to_->view.revision) return;
  failures_ = prefetch_ = 0;
  not_before_ = throttled_until_ = duration{0};
  deliveries_since_throttle_.reset();
  unclaim_if([](const auto&) { return true; }); // their requests may need more memory now
  reported_.reset();
  const auto& last = to_->view.record.last_attempt;
  if (!to_->problem.empty() && (!last || last->error != to_->problem)) report({.error = to_->problem}, false);
}

void consumer::retire() { is_retired_ = true; }

bool consumer::is_finished() const {
  return is_retired_ && in_flight_ == 0 && !take_ && claimed_.empty() && to_remove_.empty() && commands_.empty();
}

bool consumer::is_failing() const { return failures_ >= failing_after; }

std::size_t consumer::concurrency() const {
  if (is_failing()) return 1;
  if (!deliveries_since_throttle_) return requests_per_subscription;
  return std::min(1 + *deliveries_since_throttle_ / deliveries_per_request, requests_per_subscription);
}

void consumer::notice(bool visible, duration now) {
  has_visible_ = has_visible_ || visible;
  look_at_ = std::min(look_at_, now + look_soon);
}

bool consumer::begin_look(duration now) {
  if (!is_active() || is_looking_ || has_visible_ || look_at_ > now) return false;
  look_at_ = duration::max();
  is_looking_ = true;
  return true;
}

void consumer::looked(const queue::look_answer* answer, const clock_reading& at) {
  is_looking_ = false;
  if (answer == nullptr || answer->maybe) return notice(answer != nullptr, at.steady);
  if (answer->next_visible == no_instant) return;
  look_at_ = std::min(look_at_, at.steady + std::clamp(answer->next_visible - at.wall, look_delay_min, look_delay_max));
}

std::size_t consumer::room() const {
  // Messages that wait behind their group must not keep other groups waiting.
  const auto ready = next_to_send() == claimed_.end() ? 0 : claimed_.size();
  const auto wanted = concurrency() + prefetch_;
  return std::min(wanted - std::min(wanted, in_flight_ + ready), claimed_max - std::min(claimed_max, claimed_.size()));
}

bool consumer::can_take(duration now) const {
  // A take must not overtake an unclaim: it would skip those messages.
  if (!is_active() || !has_visible_ || take_ || open_unclaims_ > 0 || now < not_before_) return false;
  return room() > prefetch_ / 2 && claimed_bytes_ < take_bytes;
}

reservation consumer::take_memory() const {
  if (message_bytes_ <= take_bytes) return {resource::small_bodies, take_bytes};
  return {resource::large_bodies, (message_bytes_ + take_bytes - 1) / take_bytes * take_bytes};
}

bool consumer::is_responsive(duration now) const {
  return failures_ == 0 && (in_flight_ == 0 || now < responsive_until_);
}

queue::take consumer::begin_take(duration now) {
  const auto reserved = take_memory();
  has_visible_ = false;
  take_ = open_take{now, reserved};
  memory_[reserved.kind] += reserved.bytes;
  queue::take out;
  out.limit = static_cast<std::uint32_t>(std::min(room(), reserved.bytes / message_bytes_));
  out.bytes_max = reserved.bytes;
  out.hide = claim_time;
  return out;
}

void consumer::taken(queue::take_reply* reply, std::vector<shared_bytes> bodies, duration now) {
  const auto [sent, reserved] = std::exchange(take_, std::nullopt).value_or(open_take{now});
  memory_[reserved.kind] -= reserved.bytes;
  if (reply == nullptr || reply->problem != errc::ok) return notice(false, now);
  const bool has_bodies = bodies.size() == reply->items.size();
  std::size_t needed = 0;
  message_bytes_ = 1;
  for (std::size_t i = 0; i < reply->items.size(); ++i) {
    auto& message = reply->items[i];
    const auto bytes = memory_of(*to_, message);
    message_bytes_ = std::max(message_bytes_, bytes);
    needed += bytes;
    if (!has_bodies || needed > reserved.bytes) {
      unclaim(message);
      continue;
    }
    claimed_.push_back({std::move(message), std::move(bodies[i]), sent, {reserved.kind, bytes}});
    claimed_bytes_ += bytes;
    memory_[reserved.kind] += bytes;
  }
  // With `visible_left` and no message, max_claimed is reached: another take would find none either.
  const bool has_more = needed > reserved.bytes || reply->more || (reply->visible_left && !reply->items.empty());
  if (!has_more && message_bytes_ > take_bytes) message_bytes_ = 1; // a small one must not wait for large memory
  notice(has_more, now);
}

std::deque<claimed_message>::const_iterator consumer::next_to_send() const {
  return std::ranges::find_if(
      claimed_, [this](const auto& one) { return !groups_in_flight_.contains(one.message.attributes.group); });
}

bool consumer::can_send(duration now) const {
  if (!is_active() || in_flight_ >= concurrency() || now < not_before_) return false;
  const auto next = next_to_send();
  return next != claimed_.end() && now < next->claimed_at + start_within;
}

claimed_message consumer::begin_attempt() {
  const auto next = claimed_.begin() + (next_to_send() - claimed_.cbegin());
  auto out = std::move(*next);
  claimed_.erase(next);
  claimed_bytes_ -= out.memory.bytes;
  ++in_flight_;
  ++requests_since_throttle_;
  if (to_->view.ordered && !out.message.attributes.group.empty())
    groups_in_flight_.insert(out.message.attributes.group);
  return out;
}

disposition consumer::attempted(const claimed_message& sent, const destination& sent_to, const attempt_outcome& outcome,
                                duration now) {
  --in_flight_;
  memory_[sent.memory.kind] -= sent.memory.bytes;
  const auto& group = sent.message.attributes.group;
  const bool is_ordered = groups_in_flight_.erase(group) > 0, delivered = outcome.kind == outcome_kind::delivered;
  const bool is_current = sent_to.url == to_->url;
  if (is_current && outcome.status == status_gone) {
    unreported_.reset();
    report({.status = status_gone, .error = "the subscription was paused because the receiver is gone"}, true);
    not_before_ = now + look_soon; // by then the pause is in force
    unclaim_all_with(sent.message);
    return disposition::paused;
  }
  if (is_current) {
    adapt_pace(delivered, now - sent.claimed_at, now);
    note_outcome(outcome, now);
  }
  if (is_current && outcome.retry_after) {
    const bool is_attempt = !is_over_rate_limit();
    throttle(*outcome.retry_after, now);
    if (!is_attempt) {
      unclaim_all_with(sent.message);
      return disposition::throttled;
    }
  }
  if (delivered) {
    to_remove_.push_back(receipt_of(sent.message));
    return disposition::delivered;
  }
  if (is_ordered) unclaim_if([&](const auto& one) { return one.message.attributes.group == group; });
  return settle_failure(sent.message, outcome);
}

/// Whether other requests can explain a Retry-After. They cannot if the refused one was the only request since the last
/// pause. That one counts as an attempt, so a receiver that refuses a message forever does not keep it forever.
bool consumer::is_over_rate_limit() const { return requests_since_throttle_ != 1; }

void consumer::throttle(duration pause, duration now) {
  throttled_until_ = std::max(throttled_until_, now + pause);
  not_before_ = std::max(not_before_, throttled_until_);
  requests_since_throttle_ = prefetch_ = 0;
  deliveries_since_throttle_ = 0;
}

disposition consumer::settle_failure(const queue::message& message, const attempt_outcome& outcome) {
  const auto& options = to_->view.record.options;
  const bool is_last = message.claims >= options.max_attempts;
  if (is_last && options.dead_letter.empty()) {
    give_up(message);
    return disposition::dropped;
  }
  if (is_last && can_be_dead_lettered(message)) {
    hide(message, duration{0}); // the queue's dead-letter rule moves it
    return disposition::dead_lettered;
  }
  const auto random = hash_of(message.id.text26()).low;
  hide(message,
       std::max(retry_delay(options.retry, message.claims, random), outcome.retry_after.value_or(duration{0})));
  return disposition::retried;
}

/// Drops a message whose last attempt has failed.
void consumer::give_up(const queue::message& message) {
  commands_.push_back({to_->delivery_queue, {}, queue::remove{{receipt_of(message)}, true}});
}

void consumer::hide(const queue::message& message, duration delay) {
  commands_.push_back({to_->delivery_queue, {}, queue::change{{receipt_of(message)}, std::nullopt, delay}});
}

void consumer::adapt_pace(bool delivered, duration since_claim, duration now) {
  const auto& options = to_->view.record.options;
  failures_ = delivered ? 0 : failures_ + 1;
  if (delivered) responsive_until_ = now + responsive_for;
  if (now < throttled_until_) return; // the request began before the pause
  if (delivered && deliveries_since_throttle_) ++*deliveries_since_throttle_;
  if (is_failing()) {
    prefetch_ = 0;
    not_before_ = std::max(not_before_, now + failing_pause);
  } else if (since_claim > quick_delivery) {
    prefetch_ /= 2;
  } else if (delivered && (options.max_attempts > 1 || options.dead_letter.empty())) {
    // Before machine version 6 an expired claim counts, so a crash would turn prefetched messages into dead letters.
    prefetch_ = std::min(prefetch_ + 1, prefetch_max);
  }
}

void consumer::note_outcome(const attempt_outcome& outcome, duration now) {
  const bool is_same = reported_ && reported_->kind == outcome.kind && reported_->status == outcome.status;
  if (is_same && now < reported_at_ + report_same_every)
    unreported_.reset();
  else
    unreported_ = outcome;
}

void consumer::report(queue::delivery_attempt attempt, bool pauses) {
  queue::subscribe change;
  change.action = queue::subscribe_action::change;
  change.id = to_->view.record.id;
  change.attempt = std::move(attempt);
  if (pauses) {
    change.paused = true;
    change.if_revision = to_->view.revision; // a late or repeated pause must not undo a resume
  }
  commands_.push_back({to_->view.source, {}, std::move(change)});
}

std::vector<queue::command> consumer::take_commands(duration now) {
  const auto is_stale = [&](const claimed_message& one) {
    return !is_active() || now < throttled_until_ || now >= one.claimed_at + start_within;
  };
  if (!claimed_.empty() && is_stale(claimed_.front())) {
    unclaim_if(is_stale);
    prefetch_ = 0;
  }
  // One at a time, so that removals gather into batches.
  if (!to_remove_.empty() && !std::exchange(is_removing_, true)) {
    const auto end = to_remove_.begin() + static_cast<std::ptrdiff_t>(std::min(to_remove_.size(), claimed_max));
    commands_.push_back({to_->delivery_queue, {}, queue::remove{std::vector<queue::target>(to_remove_.begin(), end)}});
    to_remove_.erase(to_remove_.begin(), end);
  }
  if (unreported_ && (!reported_ || now >= reported_at_ + report_changed_every)) {
    report({.status = unreported_->status, .error = unreported_->error}, false);
    reported_ = std::exchange(unreported_, std::nullopt);
    reported_at_ = now;
  }
  return std::exchange(commands_, {});
}

void consumer::command_ended(const queue::command& command) {
  const auto* const removal = std::get_if<queue::remove>(&command.what);
  if (removal != nullptr && !removal->gives_up) is_removing_ = false;
  if (std::holds_alternative<queue::unclaim>(command.what)) --open_unclaims_;
}

duration consumer::next_wake(duration now) const {
  auto first = is_active() && !is_looking_ && !has_visible_ ? look_at_ : duration::max();
  if (not_before_ > now) first = std::min(first, not_before_);
  if (!claimed_.empty()) first = std::min(first, claimed_.front().claimed_at + start_within);
  if (unreported_) first = std::min(first, reported_at_ + report_changed_every);
  return first;
}

} // namespace burrow::webhooks
