#include "actors/webhooks/consumer.hpp"

#include "actors/webhooks/rules/retry.hpp"
#include "cluster/base/assert.hpp"
#include "cluster/queue/types/queue_limits.hpp"

#include <algorithm>
#include <utility>

namespace burrow::webhooks {
namespace {

/// A request that starts later than this after the claim might outlast it.
constexpr duration start_within{10'000}, settle_within{5'000};
/// Prefetching grows while messages are delivered this soon after their claim. It hides the sync of each claim.
constexpr duration quick_delivery{500};
constexpr std::size_t waiting_messages_max = 256;
constexpr duration responsive_for{1'000};
/// By then the pause that a 410 causes has been stored.
constexpr duration gone_pause{1'000};
/// With such a concurrency, a lane is slowed down only after several rounds of timeouts.
constexpr std::size_t few_requests = 4;

bool can_be_dead_lettered(const queue::message& message) {
  return !message.dead_letter || message.dead_letter->hops < limits::dead_letter_hops_max;
}

bool is_problem_reported(const destination& to) {
  const auto& last = to.view.record.last_attempt;
  // A resume clears the health, but not the last attempt.
  return last && last->error == to.problem && (to.view.paused || to.view.health.failures > 0);
}

bool is_same_receiver(const destination& a, const destination& b) {
  return a.url == b.url && a.view.record.options.headers == b.view.record.options.headers;
}

} // namespace

duration claim_time_of(const destination& to) {
  return std::max(claim_time, start_within + to.timeout() + settle_within);
}

consumer::consumer(destination_ptr to, std::size_t large_bytes_max, duration now)
    : large_bytes_max_(large_bytes_max) {
  update(std::move(to), now);
}

void consumer::update(destination_ptr to, duration now) {
  const auto before = std::exchange(to_, std::move(to));
  is_retired_ = false;
  planner_.peek_now(now);
  if (before && before->view.revision == to_->view.revision) return;
  pace_ = {};
  log_.forget_failures();
  lanes_.forget_failures();
  reports_.restart();
  return_all_waiting(); // their requests may need more memory now
  if (to_->problem.empty() || is_problem_reported(*to_)) return;
  reports_.add_problem(to_->problem);
  log_.write(*to_, "cannot be sent: " + to_->problem);
}

bool consumer::is_finished() const {
  return is_retired_ && in_flight() == 0 && !take_ && waiting_.empty() && !settlements_.has_unsent();
}

bool consumer::is_responsive(duration now) const {
  return !log_.has_failures() && (in_flight() == 0 || now < responsive_until_);
}

void consumer::check_invariants() const {
  BURROW_ASSERT(waiting_.size() <= waiting_messages_max);
  BURROW_ASSERT(waiting_.empty() == (waiting_bytes_ == 0));
  BURROW_ASSERT(groups_in_flight_.size() <= in_flight());
  const std::size_t held = memory_[resource::small_bodies] + memory_[resource::large_bodies];
  const std::size_t unsent = waiting_bytes_ + (take_ ? take_->plan.memory.bytes : 0);
  BURROW_ASSERT(in_flight() == 0 ? held == unsent : held > unsent);
}

// ---- from the queue to waiting ------------------------------------------------------------------------------------

bool consumer::begin_peek(duration now) {
  if (!is_active() || now < planner_.peek_due()) return false;
  planner_.begin_peek();
  return true;
}

void consumer::peeked(const queue::look_answer* found, const clock_reading& at) {
  if (found != nullptr && !found->queue_exists) lanes_.join();
  planner_.end_peek(found, at);
}

std::size_t consumer::room(lane which) const {
  // While the lanes are split each fills its own limit, so that neither can keep the other from claiming.
  const auto is_counted = [&](const claimed_message& one) { return !lanes_.are_split() || one.from == which; };
  const auto is_ready = [&](const claimed_message& one) {
    return is_counted(one) && !groups_in_flight_.contains(one.message.attributes.group);
  };
  // Messages that wait behind their group must not keep other groups waiting.
  const auto ready = std::ranges::any_of(waiting_, is_ready) ? std::ranges::count_if(waiting_, is_counted) : 0;
  const auto held = static_cast<std::size_t>(ready) + (lanes_.are_split() ? lanes_.in_flight(which) : in_flight());
  const auto wanted = lanes_.limit(which, concurrency()) + (which == lane::fresh ? pace_.prefetch() : 0);
  return std::min(wanted - std::min(wanted, held), waiting_messages_max - waiting_.size());
}

take_demand consumer::demand(duration now) const {
  const bool has_rate = to_->view.rate > 0;
  const bool fits_fresh = now >= lanes_.not_before(lane::fresh) && room(lane::fresh) > pace_.prefetch() / 2;
  if (!lanes_.are_split() || to_->view.ordered) {
    // Claiming past retries would use up a rate, and they would then be sent faster than it allows.
    return {.fresh = fits_fresh && !(has_rate && waiting_.size() >= concurrency())};
  }
  // A take that waits for the memory of a hanging retry would hold up the new messages too.
  const reservation next = planner_.memory_for(take_range::retries);
  const bool may_lack_memory = lanes_.in_flight(lane::retries) > 0 && next.kind == resource::large_bodies &&
                               memory_[next.kind] + next.bytes > large_bytes_max_ / 2;
  // The receiver may accept the newest message even though a long backlog before it fails. With a rate or few requests,
  // the failures that slow the lane down would take too long.
  const bool is_limited = has_rate || to_->controls().concurrency <= few_requests;
  return {.fresh = fits_fresh,
          .retries = now >= lanes_.not_before(lane::retries) && !may_lack_memory && room(lane::retries) > 0,
          .is_split = true,
          .tries_newest = lanes_.is_slowed(lane::fresh) || (is_limited && log_.has_failures())};
}

std::optional<take_range> consumer::next_range(duration now) const {
  if (!is_active() || take_ || pace_.is_paused(now) || !planner_.expects_messages()) return std::nullopt;
  // A take must not overtake an unclaim: it would skip those messages.
  if (settlements_.is_unclaiming() || waiting_bytes_ >= take_bytes) return std::nullopt;
  return planner_.next_range(demand(now), now);
}

reservation consumer::take_memory(duration now) const {
  const auto range = planner_.expects_large_message() ? next_range(now) : std::nullopt;
  return range ? planner_.memory_for(*range) : reservation{resource::small_bodies, take_bytes};
}

queue::take consumer::begin_take(duration now) {
  const auto range = next_range(now);
  BURROW_ASSERT(range.has_value());
  const auto plan = planner_.begin_take(*range, room(*range == take_range::retries ? lane::retries : lane::fresh));
  take_ = open_take{plan, now, to_->view.revision};
  memory_[plan.memory.kind] += plan.memory.bytes;
  queue::take command;
  command.limit = static_cast<std::uint32_t>(plan.limit);
  command.bytes_max = plan.memory.bytes;
  command.hide = claim_time_of(*to_);
  lanes_.restrict(command, plan.range);
  return command;
}

void consumer::taken(queue::take_reply* reply, std::vector<shared_bytes> bodies, duration now) {
  BURROW_ASSERT(take_.has_value());
  const open_take take = *take_;
  take_.reset();
  release(take.plan.memory);
  if (reply == nullptr || reply->problem != errc::ok) return planner_.notice(false, now);
  const take_usage usage = keep_or_return(take, reply->items, std::move(bodies));
  lanes_.end_take(*reply, take.plan.range);
  planner_.end_take(take.plan, *reply, usage, now);
}

take_usage consumer::keep_or_return(const open_take& take, std::vector<queue::message>& messages,
                                    std::vector<shared_bytes> bodies) {
  // After a change of the subscription, the claim may be too short for its timeout.
  const bool is_usable = bodies.size() == messages.size() && take.revision == to_->view.revision;
  const bool is_ordered = to_->view.ordered;
  std::set<std::string> retried_groups; // a message must not overtake the retry before it
  std::vector<claimed_message> surplus;
  std::size_t needed = 0;
  take_usage usage;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    queue::message& message = messages[i];
    const std::string& group = message.attributes.group;
    // Retries from before a restart lie among the new messages. Passing over them would use up a rate.
    const bool is_old_retry = take.plan.range == take_range::fresh && message.claims > 1 && to_->view.rate == 0;
    const bool is_passed_over = is_old_retry && room(lane::retries) == 0;
    if (is_passed_over && !lanes_.is_slowed(lane::fresh)) pace_.raise_prefetch();
    lane from = lanes_.classify(message, take.plan.range, is_ordered);
    if (is_old_retry || retried_groups.contains(group)) from = lane::retries;
    if (is_ordered && from == lane::retries && !group.empty()) retried_groups.insert(group);

    const reservation memory{take.plan.memory.kind, memory_of(*to_, message)};
    usage.largest_bytes = std::max(usage.largest_bytes, memory.bytes);
    needed += memory.bytes;
    if (!is_usable || is_passed_over || needed > take.plan.memory.bytes) {
      surplus.push_back({.message = std::move(message), .from = from});
      continue;
    }
    waiting_.push_back({std::move(message), std::move(bodies[i]), take.sent, memory, from});
    waiting_bytes_ += memory.bytes;
    memory_[memory.kind] += memory.bytes;
    usage.ended_with_fresh = from == lane::fresh;
  }
  for (const auto& one : surplus) return_message(one); // only now, because this moves the border between the lanes
  usage.returned_any = !surplus.empty();
  return usage;
}

// ---- from waiting back to the queue -------------------------------------------------------------------------------

void consumer::release(const reservation& memory) {
  BURROW_ASSERT(memory_[memory.kind] >= memory.bytes);
  memory_[memory.kind] -= memory.bytes;
}

std::vector<claimed_message> consumer::remove_waiting(const std::function<bool(const claimed_message&)>& matches) {
  std::vector<claimed_message> removed;
  for (auto& one : std::exchange(waiting_, {})) {
    if (!matches(one)) {
      waiting_.push_back(std::move(one));
      continue;
    }
    waiting_bytes_ -= one.memory.bytes;
    release(one.memory);
    removed.push_back(std::move(one));
  }
  return removed;
}

void consumer::return_message(const claimed_message& claimed) {
  if (claimed.from == lane::fresh) lanes_.return_fresh(claimed.message.place);
  settlements_.unclaim(claimed.message);
}

void consumer::return_all_waiting() {
  for (const auto& one : remove_waiting([](const claimed_message&) { return true; })) return_message(one);
}

void consumer::return_stale(duration now) {
  const bool is_stopped = !is_active() || pace_.is_paused(now);
  const auto is_stale = [&](const claimed_message& one) { return is_stopped || now >= one.claimed_at + start_within; };
  if (waiting_.empty() || !is_stale(waiting_.front())) return;
  pace_.stop_prefetch();
  // In a queue with groups, retries that found no turn would be claimed first again, and hide the groups behind them.
  if (!is_stopped && to_->view.ordered && lanes_.are_split()) {
    const auto is_stale_retry = [&](const claimed_message& one) { return is_stale(one) && one.message.claims > 1; };
    for (const auto& one : remove_waiting(is_stale_retry)) {
      const auto delay = retry_delay(to_->view.record.options.retry, one.message.claims - 1, one.message.place.value);
      settlements_.settle(one.message, queue::job_outcome::release, std::max(delay, claim_time), {});
    }
  }
  for (const auto& one : remove_waiting(is_stale)) return_message(one);
}

// ---- from waiting to in flight ------------------------------------------------------------------------------------

std::deque<claimed_message>::const_iterator consumer::next_to_send(duration now) const {
  const bool sends_fresh = lanes_.can_start(lane::fresh, concurrency(), now);
  const bool sends_retries = lanes_.can_start(lane::retries, concurrency(), now);
  return std::ranges::find_if(waiting_, [&](const claimed_message& one) {
    return (one.from == lane::fresh ? sends_fresh : sends_retries) &&
           !groups_in_flight_.contains(one.message.attributes.group);
  });
}

bool consumer::can_send(duration now) const {
  if (!is_active() || in_flight() >= concurrency() || pace_.is_paused(now)) return false;
  const auto next = next_to_send(now);
  return next != waiting_.end() && now < next->claimed_at + start_within;
}

claimed_message consumer::begin_attempt(duration now) {
  const auto next = waiting_.begin() + (next_to_send(now) - waiting_.cbegin());
  BURROW_ASSERT(next != waiting_.end() && in_flight() < concurrency());
  claimed_message sent = std::move(*next);
  waiting_.erase(next);
  waiting_bytes_ -= sent.memory.bytes;
  pace_.count_request();
  lanes_.begin_attempt(sent.from);
  const std::string& group = sent.message.attributes.group;
  if (to_->view.ordered && !group.empty()) groups_in_flight_.insert(group);
  return sent;
}

// ---- from in flight to settled ------------------------------------------------------------------------------------

disposition consumer::attempted(const claimed_message& sent, const destination& sent_to, const attempt_outcome& outcome,
                                duration now) {
  BURROW_ASSERT(lanes_.in_flight(sent.from) > 0);
  lanes_.end_attempt(sent.from);
  release(sent.memory);
  const std::string& group = sent.message.attributes.group;
  const bool is_ordered = groups_in_flight_.erase(group) > 0, is_current = is_same_receiver(sent_to, *to_);
  if (const auto uncounted = is_current ? note_response(sent, outcome, now) : std::nullopt) {
    return_message(sent);
    return_all_waiting();
    return *uncounted;
  }
  if (outcome.kind == outcome_kind::delivered) {
    settlements_.acknowledge(sent.message);
    return disposition::delivered;
  }
  if (is_ordered) {
    const auto is_behind = [&](const claimed_message& one) { return one.message.attributes.group == group; };
    for (const auto& one : remove_waiting(is_behind)) return_message(one);
  }
  if (is_current) return settle_failure(sent.message, outcome);
  return_message(sent); // the rest of the backlog goes to the corrected target at once, too
  return disposition::retried;
}

std::optional<disposition> consumer::note_response(const claimed_message& sent, const attempt_outcome& outcome,
                                                   duration now) {
  reports_.add(sent.message, outcome);
  if (outcome.status == queue::status_gone) {
    reports_.pause_as_gone(to_->view.revision, now);
    if (!pace_.is_paused(now) && !to_->view.paused)
      log_.write(*to_, "is paused, because its receiver responded with status 410");
    pace_.pause(now + gone_pause);
    return disposition::paused;
  }
  lanes_.note_outcome(sent.from, sent.message, outcome, now);
  log_.add(*to_, outcome, now);
  const bool is_delivered = outcome.kind == outcome_kind::delivered;
  if (is_delivered) responsive_until_ = now + responsive_for;
  if (!pace_.is_paused(now)) adapt_pace(is_delivered, now - sent.claimed_at); // or it began before the pause
  if (!outcome.retry_after) return std::nullopt;
  // Other requests cannot explain the refusal of the only request since the last pause. That one counts as an attempt,
  // so a receiver that refuses a message forever does not keep it forever.
  const bool is_attempt = pace_.requests_since_throttle() == 1;
  pace_.throttle(now + *outcome.retry_after);
  return is_attempt ? std::nullopt : std::optional(disposition::throttled);
}

void consumer::adapt_pace(bool is_delivered, duration since_claim) {
  if (is_delivered) pace_.count_delivery();
  // With a rate, a message must be sent when it is claimed.
  const bool may_prefetch = to_->view.rate == 0;
  if (lanes_.is_slowed(lane::fresh)) {
    pace_.stop_prefetch();
    if (waiting_.size() > 2 && !to_->view.ordered) return_all_waiting();
  } else if (since_claim > quick_delivery) {
    pace_.halve_prefetch();
  } else if (is_delivered && may_prefetch) {
    pace_.raise_prefetch();
  }
}

disposition consumer::settle_failure(const queue::message& message, const attempt_outcome& outcome) {
  const auto& options = to_->view.record.options;
  const bool is_last = message.claims >= options.max_attempts;
  const auto& origin = message.attributes.topic;
  const bool is_confirmation = origin && origin->has(queue::topic_flag::confirmation); // of no use to a queue
  // SNS and Zaqar have their own policies, and max_backlog is there to protect the quota.
  const bool is_kept = options.format == queue::delivery_format::raw && options.controls.max_backlog == 0;
  if (is_last && options.dead_letter.empty() && is_kept) {
    settlements_.reject(message, to_->dead_letters, outcome.describe());
    return disposition::rejected;
  }
  if (is_last && (options.dead_letter.empty() || is_confirmation)) {
    settlements_.give_up(message);
    return disposition::dropped;
  }
  // After a retry without a delay, the queue's dead-letter rule moves the message.
  const bool is_dead = is_last && can_be_dead_lettered(message);
  const auto back_off = retry_delay(options.retry, message.claims, hash_of(message.id.text26()).low);
  const auto delay = is_dead ? duration{0} : std::max(back_off, outcome.retry_after.value_or(duration{0}));
  settlements_.settle(message, queue::job_outcome::retry, delay, outcome.describe());
  return is_dead ? disposition::dead_lettered : disposition::retried;
}

// ---- effects ------------------------------------------------------------------------------------------------------

std::vector<queue::command> consumer::take_commands(duration now) {
  return_stale(now);
  check_invariants();
  auto commands = settlements_.take_commands(to_->delivery_queue);
  // A retired consumer does not wait, or a subscription that has just recovered would remain reported as failing.
  for (auto& change : reports_.take(now, is_retired_)) {
    change.id = to_->view.record.id;
    commands.push_back({to_->view.source, {}, std::move(change)});
  }
  return commands;
}

duration consumer::next_wake(duration now) const {
  auto first = is_active() ? planner_.peek_due() : duration::max();
  for (const duration at : {pace_.paused_until(), planner_.retries_not_before(), lanes_.not_before(lane::fresh),
                            lanes_.not_before(lane::retries)})
    if (at > now) first = std::min(first, at);
  if (!waiting_.empty()) first = std::min(first, waiting_.front().claimed_at + start_within);
  return std::min(first, reports_.due());
}

} // namespace burrow::webhooks
