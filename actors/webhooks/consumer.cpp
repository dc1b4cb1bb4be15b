#include "actors/webhooks/consumer.hpp"

#include "actors/webhooks/rules/retry.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::webhooks {
namespace {

/// A request that starts later than this after the claim might outlast it.
constexpr duration start_within{10'000}, settle_within{5'000};
/// Prefetching grows while messages are delivered this soon after their claim. It hides the sync of each claim.
constexpr duration quick_delivery{500};
constexpr std::size_t prefetch_max = 248, claimed_max = 256;
/// The memory of a take. A message that needs more is large, and is taken alone.
constexpr std::size_t take_bytes = std::size_t{256} * 1024;
constexpr duration responsive_for{1'000};
/// Each insert announces a visible message, which may be a retry. This limits the takes that find none.
constexpr duration retries_pause{100};
/// After a Retry-After requests go one at a time, and one more for each this many deliveries.
constexpr std::size_t deliveries_per_request = 4;
/// With such a concurrency, a lane is slowed down only after several rounds of timeouts.
constexpr std::size_t few_requests = 4;
/// No notice announces the end of a delay, so the consumer looks for it.
constexpr duration look_soon{1'000}, look_delay_min{10}, look_delay_max{60'000};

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

duration claim_time_of(const destination& to) {
  return std::max(claim_time, start_within + to.timeout() + settle_within);
}

consumer::consumer(destination_ptr to, duration now) { update(std::move(to), now); }

/// Unclaiming, unlike releasing, does not count as an attempt.
void consumer::unclaim(const queue::message& message, lane from) {
  if (from == lane::fresh) lanes_.return_fresh(message.place);
  auto* const last = commands_.empty() ? nullptr : std::get_if<queue::unclaim>(&commands_.back().what);
  if (last != nullptr && last->claim == message.claim) return last->places.push_back(message.place);
  commands_.push_back({to_->delivery_queue, {}, queue::unclaim{message.claim, {message.place}}});
  ++open_unclaims_;
}

template <class Predicate>
void consumer::unclaim_if(Predicate matches) {
  for (const auto& one : claimed_) {
    if (!matches(one)) continue;
    unclaim(one.message, one.from);
    claimed_bytes_ -= one.memory.bytes;
    memory_[one.memory.kind] -= one.memory.bytes;
  }
  std::erase_if(claimed_, matches);
}

void consumer::unclaim_all_with(const claimed_message& sent) {
  unclaim(sent.message, sent.from);
  unclaim_if([](const auto&) { return true; });
}

void consumer::update(destination_ptr to, duration now) {
  const auto before = std::exchange(to_, std::move(to));
  is_retired_ = false;
  look_at_ = now;
  if (before && before->view.revision == to_->view.revision) return;
  prefetch_ = 0;
  log_.forget_failures();
  lanes_.forget_failures();
  not_before_ = throttled_until_ = duration{0};
  deliveries_since_throttle_.reset();
  unclaim_if([](const auto&) { return true; }); // their requests may need more memory now
  reports_.restart();
  const auto& last = to_->view.record.last_attempt;
  // A resume clears the health, but not the last attempt.
  const bool is_reported = last && last->error == to_->problem && (to_->view.paused || to_->view.health.failures > 0);
  if (to_->problem.empty() || is_reported) return;
  add_report().attempt = queue::delivery_attempt{.error = to_->problem};
  log_.write(*to_, "cannot be sent: " + to_->problem);
}

void consumer::retire() { is_retired_ = true; }

bool consumer::is_finished() const {
  return is_retired_ && in_flight_ == 0 && !take_ && claimed_.empty() && to_remove_.empty() && commands_.empty();
}

std::size_t consumer::concurrency() const {
  const std::size_t most = to_->controls().concurrency;
  if (!deliveries_since_throttle_) return most;
  return std::min(1 + *deliveries_since_throttle_ / deliveries_per_request, most);
}

void consumer::notice(bool visible, duration now) {
  if (visible) has_fresh_ = has_retries_ = true;
  look_at_ = std::min(look_at_, now + look_soon);
}

bool consumer::begin_look(duration now) {
  // Retries that wait for a free request must not hide new messages whose delay, or wait for the rate, has ended.
  if (!is_active() || is_looking_ || has_fresh_ || look_at_ > now) return false;
  look_at_ = duration::max();
  is_looking_ = true;
  return true;
}

void consumer::looked(const queue::look_answer* answer, const clock_reading& at) {
  is_looking_ = false;
  if (answer != nullptr && !answer->queue_exists) lanes_.join();
  if (answer == nullptr || answer->maybe) return notice(answer != nullptr, at.steady);
  if (answer->next_visible == no_instant) return;
  look_at_ = std::min(look_at_, at.steady + std::clamp(answer->next_visible - at.wall, look_delay_min, look_delay_max));
}

std::size_t consumer::room(lane which) const {
  // While the lanes are split each fills its own limit, so that neither can keep the other from claiming.
  const auto is_counted = [&](const claimed_message& one) { return !lanes_.are_split() || one.from == which; };
  const auto is_ready = [&](const claimed_message& one) {
    return is_counted(one) && !groups_in_flight_.contains(one.message.attributes.group);
  };
  // Messages that wait behind their group must not keep other groups waiting.
  const auto ready = std::ranges::any_of(claimed_, is_ready) ? std::ranges::count_if(claimed_, is_counted) : 0;
  const auto held = static_cast<std::size_t>(ready) + (lanes_.are_split() ? lanes_.in_flight(which) : in_flight_);
  const auto wanted = lanes_.limit(which, concurrency()) + (which == lane::fresh ? prefetch_ : 0);
  return std::min(wanted - std::min(wanted, held), claimed_max - std::min(claimed_max, claimed_.size()));
}

std::optional<take_range> consumer::next_range(duration now) const {
  const bool fits_fresh = room(lane::fresh) > prefetch_ / 2 && now >= lanes_.not_before(lane::fresh);
  if (!lanes_.are_split() || to_->view.ordered) {
    // Claiming past retries would use up a rate, and they would then be sent faster than it allows.
    const bool would_pass = to_->view.rate > 0 && claimed_.size() >= concurrency();
    return fits_fresh && !would_pass ? std::optional(take_range::all) : std::nullopt;
  }
  const bool wants_fresh = has_fresh_ && fits_fresh;
  const bool wants_retries =
      has_retries_ && now >= std::max(take_retries_at_, lanes_.not_before(lane::retries)) && room(lane::retries) > 0;
  if (wants_retries && (!wants_fresh || !turn_.took_retries)) return take_range::retries;
  if (!wants_fresh) return std::nullopt;
  // The receiver may accept the newest message even though a long backlog before it fails. With a rate or few requests,
  // the failures that slow the lane down would take too long.
  const bool is_limited = to_->view.rate > 0 || to_->controls().concurrency <= few_requests;
  const bool alternates = lanes_.is_slowed(lane::fresh) || (is_limited && log_.has_failures());
  return alternates && !turn_.took_newest ? take_range::newest : take_range::fresh;
}

bool consumer::can_take(duration now) const {
  // A take must not overtake an unclaim: it would skip those messages.
  if (!is_active() || !has_visible() || take_ || open_unclaims_ > 0 || now < not_before_) return false;
  return claimed_bytes_ < take_bytes && next_range(now).has_value();
}

reservation consumer::take_memory() const {
  if (message_bytes_ <= take_bytes) return {resource::small_bodies, take_bytes};
  return {resource::large_bodies, (message_bytes_ + take_bytes - 1) / take_bytes * take_bytes};
}

bool consumer::is_responsive(duration now) const {
  return !log_.has_failures() && (in_flight_ == 0 || now < responsive_until_);
}

queue::take consumer::begin_take(duration now) {
  const auto reserved = take_memory();
  const take_range range = next_range(now).value_or(take_range::all);
  const bool takes_retries = range == take_range::retries;
  has_fresh_ = has_fresh_ && takes_retries;
  has_retries_ = has_retries_ && !takes_retries && range != take_range::all;
  const auto limit = std::min(room(takes_retries ? lane::retries : lane::fresh), reserved.bytes / message_bytes_);
  take_ = open_take{now, reserved, range, limit, to_->view.revision, turn_};
  turn_ = {takes_retries, takes_retries ? turn_.took_newest : range == take_range::newest};
  memory_[reserved.kind] += reserved.bytes;
  queue::take out;
  out.limit = static_cast<std::uint32_t>(limit);
  out.bytes_max = reserved.bytes;
  out.hide = claim_time_of(*to_);
  lanes_.restrict(out, range);
  return out;
}

void consumer::taken(queue::take_reply* reply, std::vector<shared_bytes> bodies, duration now) {
  const open_take take = std::exchange(take_, std::nullopt).value_or(open_take{now});
  const reservation& reserved = take.memory;
  memory_[reserved.kind] -= reserved.bytes;
  if (reply == nullptr || reply->problem != errc::ok) return notice(false, now);
  // After a change of the subscription, the claim may be too short for its timeout.
  const bool is_usable = bodies.size() == reply->items.size() && take.revision == to_->view.revision;
  const bool is_ordered = to_->view.ordered;
  std::set<std::string> retried_groups; // a message must not overtake the retry before it
  std::vector<claimed_message> surplus;
  std::size_t needed = 0;
  message_bytes_ = 1;
  for (std::size_t i = 0; i < reply->items.size(); ++i) {
    auto& message = reply->items[i];
    const auto bytes = memory_of(*to_, message);
    const std::string& group = message.attributes.group;
    lane from = lanes_.classify(message, take.range, is_ordered);
    if (retried_groups.contains(group)) from = lane::retries;
    if (is_ordered && from == lane::retries && !group.empty()) retried_groups.insert(group);
    // Retries from before a restart lie among the new messages. Passing over them would use up a rate.
    const bool is_old_retry = take.range == take_range::fresh && message.claims > 1 && to_->view.rate == 0;
    if (is_old_retry) from = lane::retries;
    const bool is_passed_over = is_old_retry && room(lane::retries) == 0;
    if (is_passed_over && !lanes_.is_slowed(lane::fresh)) prefetch_ = std::min(prefetch_ + 1, prefetch_max);
    message_bytes_ = std::max(message_bytes_, bytes);
    needed += bytes;
    if (!is_usable || is_passed_over || needed > reserved.bytes) {
      surplus.push_back({.message = std::move(message), .from = from});
      continue;
    }
    claimed_.push_back({std::move(message), std::move(bodies[i]), take.sent, {reserved.kind, bytes}, from});
    claimed_bytes_ += bytes;
    memory_[reserved.kind] += bytes;
  }
  for (const auto& one : surplus) unclaim(one.message, one.from);
  note_remainder(take, *reply, !surplus.empty(), now);
  if (!has_visible() && message_bytes_ > take_bytes) message_bytes_ = 1; // a small one must not wait for large memory
}

/// Records which lanes may have more messages. `is_cut`: some of those that were taken are being returned.
void consumer::note_remainder(const open_take& take, const queue::take_reply& reply, bool is_cut, duration now) {
  // With `visible_left` and no message, max_claimed is reached: another take would find none either.
  const bool has_more = reply.more || (reply.visible_left && !reply.items.empty());
  notice(is_cut || (has_more && take.range == take_range::all), now);
  if (take.range == take_range::retries) {
    has_retries_ = has_retries_ || has_more;
    if (!reply.more && reply.items.size() < take.limit) take_retries_at_ = now + retries_pause;
  } else if (take.range != take_range::all) {
    const bool found_fresh = !claimed_.empty() && claimed_.back().from == lane::fresh;
    has_fresh_ = has_fresh_ || (has_more && (reply.more || found_fresh));
    has_retries_ = has_retries_ || reply.visible_left;
  }
  if (reply.rate_wait == duration{0}) return;
  look_at_ = now + std::max(reply.rate_wait, look_delay_min);
  if (reply.items.empty()) turn_ = take.before; // otherwise one lane would get each message that the rate allows
}

std::deque<claimed_message>::const_iterator consumer::next_to_send(duration now) const {
  const bool sends_fresh = lanes_.can_start(lane::fresh, concurrency(), now);
  const bool sends_retries = lanes_.can_start(lane::retries, concurrency(), now);
  return std::ranges::find_if(claimed_, [&](const claimed_message& one) {
    return (one.from == lane::fresh ? sends_fresh : sends_retries) &&
           !groups_in_flight_.contains(one.message.attributes.group);
  });
}

bool consumer::can_send(duration now) const {
  if (!is_active() || in_flight_ >= concurrency() || now < not_before_) return false;
  const auto next = next_to_send(now);
  return next != claimed_.end() && now < next->claimed_at + start_within;
}

claimed_message consumer::begin_attempt(duration now) {
  const auto next = claimed_.begin() + (next_to_send(now) - claimed_.cbegin());
  auto out = std::move(*next);
  claimed_.erase(next);
  claimed_bytes_ -= out.memory.bytes;
  ++in_flight_;
  ++requests_since_throttle_;
  lanes_.begin_attempt(out.from);
  if (to_->view.ordered && !out.message.attributes.group.empty())
    groups_in_flight_.insert(out.message.attributes.group);
  return out;
}

disposition consumer::attempted(const claimed_message& sent, const destination& sent_to, const attempt_outcome& outcome,
                                duration now) {
  --in_flight_;
  lanes_.end_attempt(sent.from);
  memory_[sent.memory.kind] -= sent.memory.bytes;
  const auto& group = sent.message.attributes.group;
  const bool is_ordered = groups_in_flight_.erase(group) > 0, delivered = outcome.kind == outcome_kind::delivered;
  const bool is_current =
      sent_to.url == to_->url && sent_to.view.record.options.headers == to_->view.record.options.headers;
  if (is_current) reports_.add(sent.message, outcome, has_controls_, now);
  if (is_current && outcome.status == queue::status_gone) {
    pause_as_gone(now);
    unclaim_all_with(sent);
    return disposition::paused;
  }
  if (is_current) adapt_pace(sent, outcome, now);
  if (is_current && outcome.retry_after) {
    // Other requests cannot explain the refusal of the only request since the last pause. That one counts as an
    // attempt, so a receiver that refuses a message forever does not keep it forever.
    const bool is_attempt = requests_since_throttle_ == 1;
    throttle(*outcome.retry_after, now);
    if (!is_attempt) {
      unclaim_all_with(sent);
      return disposition::throttled;
    }
  }
  if (delivered) {
    to_remove_.push_back(receipt_of(sent.message));
    return disposition::delivered;
  }
  if (is_ordered) unclaim_if([&](const auto& one) { return one.message.attributes.group == group; });
  if (is_current || !has_controls_) return settle_failure(sent.message, outcome);
  unclaim(sent.message, sent.from); // the rest of the backlog goes to the corrected target at once, too
  return disposition::retried;
}

void consumer::pause_as_gone(duration now) {
  queue::subscribe& report = add_report();
  reports_.take(report, now);
  report.attempt = queue::delivery_attempt{.status = queue::status_gone,
                                           .error = "the subscription was paused because the receiver is gone"};
  report.paused = true;
  report.if_revision = to_->view.revision; // a late or repeated pause must not undo a resume
  if (now >= not_before_ && !to_->view.paused)
    log_.write(*to_, "is paused, because its receiver responded with status 410");
  not_before_ = now + look_soon; // by then the pause is in force
}

void consumer::throttle(duration pause, duration now) {
  throttled_until_ = std::max(throttled_until_, now + pause);
  not_before_ = std::max(not_before_, throttled_until_);
  requests_since_throttle_ = prefetch_ = 0;
  deliveries_since_throttle_ = 0;
}

disposition consumer::settle_failure(const queue::message& message, const attempt_outcome& outcome) {
  const auto& options = to_->view.record.options;
  const bool is_last = message.claims >= options.max_attempts;
  const auto& origin = message.attributes.topic;
  const bool is_confirmation = origin && origin->has(queue::topic_flag::confirmation); // of no use to a queue
  if (is_last && (options.dead_letter.empty() || is_confirmation)) {
    commands_.push_back({to_->delivery_queue, {}, queue::remove{{receipt_of(message)}, true}});
    return disposition::dropped;
  }
  if (is_last && can_be_dead_lettered(message)) {
    // The queue's dead-letter rule moves it.
    settle(message, queue::job_outcome::retry, duration{0}, outcome.describe());
    return disposition::dead_lettered;
  }
  const auto random = hash_of(message.id.text26()).low;
  const auto delay = retry_delay(options.retry, message.claims, random);
  settle(message, queue::job_outcome::retry, std::max(delay, outcome.retry_after.value_or(duration{0})),
         outcome.describe());
  return disposition::retried;
}

/// Before version_jobs a retry extends the claim, and the error is not kept.
void consumer::settle(const queue::message& message, queue::job_outcome outcome, duration delay, std::string error) {
  queue::target receipt = receipt_of(message);
  if (!has_controls_) {
    commands_.push_back({to_->delivery_queue, {}, queue::change{{std::move(receipt)}, std::nullopt, delay}});
    return;
  }
  auto* batch = commands_.empty() ? nullptr : std::get_if<queue::settle>(&commands_.back().what);
  if (batch == nullptr || batch->targets.size() >= limits::batch_entries_max) {
    commands_.push_back({to_->delivery_queue, {}, queue::settle{}});
    batch = &std::get<queue::settle>(commands_.back().what);
  }
  batch->targets.push_back({std::move(receipt.id), std::move(receipt.guard), outcome, delay, std::move(error)});
}

void consumer::adapt_pace(const claimed_message& sent, const attempt_outcome& outcome, duration now) {
  const auto& options = to_->view.record.options;
  const bool delivered = outcome.kind == outcome_kind::delivered;
  lanes_.note_outcome(sent.from, sent.message, outcome, now);
  log_.add(*to_, outcome, now);
  if (delivered) responsive_until_ = now + responsive_for;
  if (now < throttled_until_) return; // the request began before the pause
  if (delivered && deliveries_since_throttle_) ++*deliveries_since_throttle_;
  // With a rate, a message must be sent when it is claimed. Before machine version 6 an expired claim counts, so a
  // crash would turn prefetched messages into dead letters.
  const bool may_prefetch =
      to_->view.rate == 0 && (has_controls_ || options.max_attempts > 1 || options.dead_letter.empty());
  if (lanes_.is_slowed(lane::fresh)) {
    prefetch_ = 0;
    if (claimed_.size() > 2 && !to_->view.ordered) unclaim_if([](const auto&) { return true; });
  } else if (now - sent.claimed_at > quick_delivery) {
    prefetch_ /= 2;
  } else if (delivered && may_prefetch) {
    prefetch_ = std::min(prefetch_ + 1, prefetch_max);
  }
}

/// The reference is valid until the next command is added.
queue::subscribe& consumer::add_report() {
  commands_.push_back(
      {to_->view.source, {}, queue::subscribe{.action = queue::subscribe_action::change, .id = to_->view.record.id}});
  return std::get<queue::subscribe>(commands_.back().what);
}

void consumer::return_stale(duration now) {
  const bool is_stopped = !is_active() || now < throttled_until_;
  const auto is_stale = [&](const claimed_message& one) { return is_stopped || now >= one.claimed_at + start_within; };
  if (claimed_.empty() || !is_stale(claimed_.front())) return;
  prefetch_ = 0;
  // In a queue with groups, retries that found no turn would be claimed first again, and hide the groups behind them.
  const bool postpones = has_controls_ && !is_stopped && to_->view.ordered && lanes_.are_split();
  const auto is_postponed = [&](const claimed_message& one) {
    return postpones && is_stale(one) && one.message.claims > 1;
  };
  for (const auto& one : claimed_) {
    if (!is_postponed(one)) continue;
    const auto delay = retry_delay(to_->view.record.options.retry, one.message.claims - 1, one.message.place.value);
    settle(one.message, queue::job_outcome::release, std::max(delay, claim_time), {});
    claimed_bytes_ -= one.memory.bytes;
    memory_[one.memory.kind] -= one.memory.bytes;
  }
  std::erase_if(claimed_, is_postponed);
  unclaim_if(is_stale);
}

std::vector<queue::command> consumer::take_commands(duration now) {
  return_stale(now);
  // One at a time, so that removals gather into batches.
  if (!to_remove_.empty() && !std::exchange(is_removing_, true)) {
    const auto end = to_remove_.begin() + static_cast<std::ptrdiff_t>(std::min(to_remove_.size(), claimed_max));
    commands_.push_back({to_->delivery_queue, {}, queue::remove{std::vector<queue::target>(to_remove_.begin(), end)}});
    to_remove_.erase(to_remove_.begin(), end);
  }
  // A retired consumer does not wait, or a subscription that has just recovered would remain reported as failing.
  if (reports_.due() <= now || (is_retired_ && reports_.due() != duration::max())) reports_.take(add_report(), now);
  return std::exchange(commands_, {});
}

void consumer::command_ended(const queue::command& command) {
  const auto* const removal = std::get_if<queue::remove>(&command.what);
  if (removal != nullptr && !removal->gives_up) is_removing_ = false;
  if (std::holds_alternative<queue::unclaim>(command.what)) --open_unclaims_;
}

duration consumer::next_wake(duration now) const {
  auto first = is_active() && !is_looking_ && !has_fresh_ ? look_at_ : duration::max();
  for (const duration at :
       {not_before_, take_retries_at_, lanes_.not_before(lane::fresh), lanes_.not_before(lane::retries)})
    if (at > now) first = std::min(first, at);
  if (!claimed_.empty()) first = std::min(first, claimed_.front().claimed_at + start_within);
  return std::min(first, reports_.due());
}

} // namespace burrow::webhooks
