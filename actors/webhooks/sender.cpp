#include "actors/webhooks/sender.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace burrow::webhooks {
namespace {

/// A replica that is restarted does not reply.
constexpr duration call_timeout{10'000}, call_retry_pause{200};
/// The slots of an account that are open to receivers which have not shown that they respond.
constexpr std::size_t slow_slots_max = 48;

template <class Action>
bool has_action(const std::optional<queue::command>& command) {
  return command && std::holds_alternative<Action>(command->what);
}

/// Whether the command was, or may have been, left undone.
bool needs_retry(const result<queue::reply>& outcome) {
  if (!outcome || std::holds_alternative<queue::refused_reply>(*outcome)) return true;
  if (const auto* const targets = std::get_if<queue::targets_reply>(&*outcome))
    return std::ranges::count(targets->items, errc::busy, &queue::target_result::problem) > 0;
  if (const auto* const done = std::get_if<queue::done_reply>(&*outcome)) return done->problem == errc::busy;
  const auto* const changed = std::get_if<queue::subscription_reply>(&*outcome);
  return changed != nullptr && changed->problem == errc::busy;
}

/// Adds what has become of the messages that the command rejected.
void add_rejections(const queue::command& command, const queue::targets_reply& reply, std::vector<disposition>& out) {
  const auto* const batch = std::get_if<queue::settle>(&command.what);
  if (batch == nullptr) return;
  for (std::size_t i = 0; i < std::min(batch->targets.size(), reply.items.size()); ++i) {
    if (batch->targets[i].outcome != queue::job_outcome::reject) continue;
    if (reply.items[i].problem == errc::ok) out.push_back(disposition::dead_lettered);
    if (reply.items[i].problem == errc::no_dead_letter) out.push_back(disposition::dropped);
  }
}

} // namespace

void sender::assign(const std::string& source, const std::vector<destination_ptr>& destinations, duration now) {
  if (is_stopping_) return;
  const auto prefix = queue::delivery_queue_name(source, "");
  for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at) {
    if (at->second.state.to()->view.source.queue != source) continue; // another source's name starts like this
    at->second.state.retire();
    changed_.insert(&at->second);
  }
  const std::size_t large_bytes_max = budget_.limits[resource::large_bodies].per_account;
  for (const auto& to : destinations) {
    auto found = entries_.find(to->delivery_queue.queue);
    if (found == entries_.end())
      found = entries_.emplace(to->delivery_queue.queue, entry{consumer{to, large_bytes_max, now}}).first;
    else
      found->second.state.update(to, now);
    changed_.insert(&found->second);
  }
}

void sender::notice(const std::string& delivery_queue, bool visible, duration now) {
  const auto found = entries_.find(delivery_queue);
  if (found == entries_.end()) return;
  found->second.state.notice(visible, now);
  changed_.insert(&found->second);
}

void sender::stop() {
  is_stopping_ = true;
  for (auto& named : entries_) {
    named.second.state.retire();
    changed_.insert(&named.second);
  }
}

void sender::call(entry& owner, std::optional<queue::command> command, duration now) {
  ++owner.calls;
  const auto number = ++last_number_;
  send_call(number, calls_.emplace(number, open_call{&owner, std::move(command), now}).first->second, now);
}

void sender::send_call(std::uint64_t number, open_call& open, duration now) {
  const auto* const take = open.command ? std::get_if<queue::take>(&open.command->what) : nullptr;
  // A late reply to a take still needs its memory, and its messages must be unclaimed.
  open.due = now + (take != nullptr ? claim_time : call_timeout);
  wake_at_ = std::min(wake_at_, open.due);
  const auto& to = *open.owner->state.to();
  auto& out = effects_.calls[to.shard];
  if (take != nullptr)
    out.proposals.push_back({.from = {number},
                             .what = *open.command,
                             .bodies = {},
                             .want_bodies = true,
                             .by_ref_above = static_cast<std::uint32_t>(take->bytes_max)});
  else if (open.command)
    out.proposals.push_back({{number}, *open.command, {}});
  else
    out.questions.push_back({{number}, {to.delivery_queue, queue::look{}}});
}

void sender::replied(reply_effect reply, const clock_reading& at) {
  const auto found = calls_.find(reply.to.value);
  if (found == calls_.end()) return;
  if (has_action<queue::take>(found->second.command) || !needs_retry(reply.outcome))
    return end_call(reply.to.value, &reply, at);
  found->second.due = at.steady + call_retry_pause;
  wake_at_ = std::min(wake_at_, found->second.due);
}

void sender::answered(const answer_effect& answer, const clock_reading& at) {
  const auto done = calls_.extract(answer.to.value);
  if (done.empty()) return;
  auto& owner = *done.mapped().owner;
  --owner.calls;
  changed_.insert(&owner);
  owner.state.peeked(answer.outcome ? std::get_if<queue::look_answer>(&*answer.outcome) : nullptr, at);
}

/// `reply` is null if none came.
void sender::end_call(std::uint64_t number, reply_effect* reply, const clock_reading& at) {
  const auto done = calls_.extract(number);
  const auto& command = done.mapped().command;
  auto& owner = *done.mapped().owner;
  --owner.calls;
  changed_.insert(&owner);
  auto* const outcome = reply != nullptr && reply->outcome ? &*reply->outcome : nullptr;
  if (!command) return owner.state.peeked(nullptr, at);
  if (has_action<queue::take>(command)) {
    owner.state.taken(std::get_if<queue::take_reply>(outcome),
                      outcome != nullptr ? std::move(reply->bodies) : std::vector<shared_bytes>{}, at.steady);
    // The first message inherits the take's slot. Otherwise each claim could go stale while it waits for one.
    return owner.state.can_send(at.steady) ? begin_request(owner, at) : release(resource::slots, 1);
  }
  const auto* const targets = std::get_if<queue::targets_reply>(outcome);
  owner.state.command_ended(*command, targets);
  if (targets != nullptr) add_rejections(*command, *targets, effects_.settled);
  owner.state.notice(targets != nullptr && targets->visible_left, at.steady);
}

void sender::expire_calls(const clock_reading& at) {
  std::vector<std::uint64_t> failed;
  for (auto& [number, open] : calls_) {
    const bool is_repeatable = open.command && !has_action<queue::take>(open.command);
    if (open.due > at.steady)
      wake_at_ = std::min(wake_at_, open.due);
    else if (is_repeatable && at.steady < open.began + claim_time)
      send_call(number, open, at.steady);
    else
      failed.push_back(number);
  }
  for (const auto number : failed) end_call(number, nullptr, at);
}

void sender::begin_request(entry& owner, const clock_reading& at) {
  const bool is_extra = owner.state.in_flight() >= queue::webhook_concurrency_default;
  extra_requests_ += is_extra ? 1 : 0;
  auto sent = owner.state.begin_attempt(at.steady);
  const auto& to = owner.state.to();
  const auto number = ++last_number_;
  auto http = request_of(*to, sent.message, sent.body.view(), at.wall);
  effects_.requests.push_back({number, std::move(http), to->mail.has_value()});
  sent.body = {};
  requests_.emplace(number, open_request{&owner, std::move(sent), to, is_extra});
}

void sender::begin_take(entry& owner, duration now) {
  auto take = owner.state.begin_take(now);
  call(owner, queue::command{owner.state.to()->delivery_queue, {}, std::move(take)}, now);
}

bool sender::acquire(resource kind, std::size_t amount) {
  if (!budget_.acquire(kind, amount)) {
    is_refused_[kind] = is_waiting_[kind] = true;
    return false;
  }
  used_[kind] += amount;
  return true;
}

void sender::release(resource kind, std::size_t amount) {
  if (amount == 0) return;
  used_[kind] -= amount;
  budget_.release(kind, amount);
}

void sender::responded(std::uint64_t number, const attempt_outcome& outcome, duration now) {
  const auto done = requests_.extract(number);
  if (done.empty()) return;
  const auto& request = done.mapped();
  extra_requests_ -= request.is_extra ? 1 : 0;
  effects_.settled.push_back(request.owner->state.attempted(request.sent, *request.to, outcome, now));
  changed_.insert(request.owner);
  release(resource::slots, 1);
}

/// May erase the entry.
void sender::advance(entry& one, duration now) {
  for (auto& command : one.state.take_commands(now)) call(one, std::move(command), now);
  for (auto& line : one.state.take_log_lines()) effects_.log_lines.push_back(std::move(line));
  if (one.state.begin_peek(now)) call(one, std::nullopt, now);
  wake_at_ = std::min(wake_at_, one.state.next_wake(now));
  for (const auto kind : all_resources) release(kind, one.memory[kind] - one.state.memory()[kind]);
  one.memory = one.state.memory();
  if (one.state.is_finished() && one.calls == 0) {
    std::erase(line_, &one);
    entries_.erase(entries_.find(one.state.to()->delivery_queue.queue));
  } else if ((one.state.can_send(now) || one.state.can_take(now)) && !std::exchange(one.is_in_line, true)) {
    line_.push_back(&one);
  }
}

bool sender::is_scarce(resource kind) const {
  const auto limit = budget_.limits[kind].per_account;
  return used_[kind] >= limit - limit / 4;
}

/// A raised concurrency counts only against a subscription that wants one too, so a busy one cannot lock out the
/// others.
bool sender::lacks_slow_slot(const consumer& state) const {
  const bool is_extra = state.in_flight() >= queue::webhook_concurrency_default;
  return is_scarce(resource::slots) || used_[resource::slots] - (is_extra ? 0 : extra_requests_) >= slow_slots_max;
}

/// The subscription with the fewest requests goes first. Most slots, and the last quarter of the memory for small
/// bodies, are only for responsive ones, so that receivers that fail or hang cannot take it all. Large bodies take
/// turns regardless, because there may be room for only one.
std::deque<sender::entry*>::iterator sender::next_in_line(duration now) {
  const auto rank = [&](const entry* one) {
    const auto& state = one->state;
    const auto kind = state.take_memory(now).kind;
    const bool is_slow = !state.is_responsive(now), is_small = kind == resource::small_bodies;
    const bool lacks_memory = is_refused_[kind] || (is_slow && is_small && is_scarce(kind));
    const bool must_wait = (is_slow && lacks_slow_slot(state)) || (lacks_memory && !state.can_send(now));
    return std::tuple{must_wait, state.in_flight(), is_slow && is_small};
  };
  const auto next = std::ranges::min_element(line_, {}, rank);
  return next == line_.end() || std::get<0>(rank(*next)) ? line_.end() : next;
}

/// A request needs a slot. A take needs a slot and the memory for its messages, which they keep until they are sent.
void sender::use_budget(const clock_reading& at) {
  is_refused_ = {};
  for (auto next = next_in_line(at.steady); next != line_.end(); next = next_in_line(at.steady)) {
    auto& owner = **next;
    const bool sends = owner.state.can_send(at.steady), takes = !sends && owner.state.can_take(at.steady);
    if ((sends || takes) && !acquire(resource::slots, 1)) return; // it keeps its turn for memory
    const auto memory = owner.state.take_memory(at.steady);
    if (takes && !acquire(memory.kind, memory.bytes)) {
      release(resource::slots, 1);
      continue;
    }
    line_.erase(next);
    owner.is_in_line = sends || takes;
    if (owner.is_in_line) line_.push_back(&owner);
    if (sends) begin_request(owner, at);
    if (takes) {
      owner.memory[memory.kind] += memory.bytes;
      begin_take(owner, at.steady);
    }
  }
  for (const auto kind : all_resources)
    if (!is_refused_[kind] && std::exchange(is_waiting_[kind], false)) budget_.withdraw(kind);
}

sender_effects sender::take_effects(const clock_reading& at) {
  if (wake_at_ <= at.steady) {
    wake_at_ = duration::max();
    expire_calls(at);
    for (auto& named : entries_) changed_.insert(&named.second);
  }
  for (auto* const one : std::exchange(changed_, {})) advance(*one, at.steady);
  use_budget(at);
  effects_.wake_at = wake_at_;
  return std::exchange(effects_, {});
}

} // namespace burrow::webhooks
