#include "cluster/replica/mover.hpp"

#include <algorithm>
#include <utility>

namespace burrow {
namespace {

duration doubled(duration from, unsigned times, duration most) {
  return times > 16 ? most : std::min(from * (std::int64_t{1} << times), most);
}
constexpr duration patience_max{8000};
/// Large bodies get more time, because sending them again would hold each of them in memory twice.
constexpr std::size_t patience_bytes_per_ms = 4096;

} // namespace

void mover::note_open(shard_id to) {
  auto& t = targets_[to];
  if (t.more || t.being_read || t.open > 0 || !t.answered.empty()) return;
  t.more = true;
  t.read_up_to = {0, 0};
}

std::optional<mover::reading> mover::next_read(duration now) {
  if (bytes_ >= limits::moves_flight_bytes_max) return std::nullopt;
  const auto is_due = [now](const auto& one) { return needs_read(one.second) && one.second.not_before <= now; };
  auto next = std::find_if(targets_.lower_bound(std::exchange(turn_, {})), targets_.end(), is_due);
  if (next == targets_.end()) next = std::ranges::find_if(targets_, is_due);
  if (next == targets_.end()) return std::nullopt;
  auto& [to, t] = *next;
  t.being_read = true;
  t.more = false; // what comes from now on is noted anew
  bytes_ += t.read_bytes;
  turn_ = {static_cast<std::uint16_t>(to.value + 1)};
  return reading{to, t.read_up_to, t.read_bytes};
}

void mover::end_read(target& t) {
  if (std::exchange(t.being_read, false)) bytes_ -= t.read_bytes;
}

std::vector<queue::moved_message> mover::read_done(shard_id to, std::vector<queue::moved_message> found, bool more) {
  auto& t = targets_[to];
  end_read(t);
  // A body that is larger than a batch is found alone.
  if (!found.empty() && found.front().what.body.size > t.read_bytes && !t.answered.contains(found.front().number)) {
    t.read_bytes = found.front().what.body.size;
    t.more = true;
    return {};
  }
  t.read_bytes = limits::move_batch_bytes_max;
  t.more = t.more || more;
  if (!found.empty()) t.read_up_to = found.back().number;
  t.in_order = std::any_of(found.begin(), found.end(), [](const auto& m) { return !m.what.attributes.group.empty(); });
  std::erase_if(found, [&](const auto& m) { return t.answered.contains(m.number); });
  return found;
}

void mover::read_failed(shard_id to, duration now) {
  auto& t = targets_[to];
  end_read(t);
  again(t, to, now);
}

std::size_t mover::sent(shard_id to, correlation_id number, batch what, duration now) {
  auto& t = targets_[to];
  std::size_t resent = 0;
  ++t.open;
  for (const auto& n : what.numbers) {
    resent += n <= t.sent_up_to ? 1 : 0;
    t.sent_up_to = std::max(t.sent_up_to, n);
  }
  const auto late = now + doubled(limits::move_patience, t.failures, patience_max) +
                    duration{static_cast<std::int64_t>(what.bytes / patience_bytes_per_ms)};
  bytes_ += what.bytes;
  calls_.emplace(number, call{to, std::move(what), late});
  return resent;
}

std::map<correlation_id, mover::call>::iterator mover::end_call(std::map<correlation_id, call>::iterator at) {
  bytes_ -= at->second.what.bytes;
  return calls_.erase(at);
}

// All of it is read once more; what the target has said that it has is left out.
void mover::again(target& t, shard_id to, duration now) {
  for (auto at = calls_.begin(); at != calls_.end();) at = at->second.to == to ? end_call(at) : std::next(at);
  t.open = 0;
  t.more = true;
  t.read_up_to = {0, 0};
  t.not_before = now + doubled(limits::move_resend_min, t.failures, limits::move_resend_max);
  ++t.failures;
}

bool mover::answered(correlation_id number, const result<queue::reply>& outcome, duration now) {
  const auto at = calls_.find(number);
  if (at == calls_.end()) return false;
  const auto of = at->second;
  end_call(at);
  const auto& numbers = of.what.numbers;
  auto& t = targets_[of.to];
  --t.open;
  const auto* const reply = outcome ? std::get_if<queue::arrive_reply>(&outcome.value()) : nullptr;
  bool all = reply != nullptr && reply->items.size() == numbers.size();
  for (std::size_t i = 0, redirections = 0; all && i < numbers.size(); ++i) {
    const bool refused = reply->items[i] == errc::queue_not_found;
    const bool redirected = reply->items[i] == errc::moved && redirections < reply->redirected.size();
    if (reply->items[i] != errc::ok && !refused && !redirected) {
      all = false;
    } else if (t.answered.insert(numbers[i]).second) {
      t.settled.push_back(numbers[i]);
      if (refused) t.refused.insert(numbers[i]);
      if (redirected) t.redirected.emplace(numbers[i], reply->redirected[redirections].route);
    }
    redirections += redirected ? 1 : 0;
  }
  if (all) t.failures = 0;
  else again(t, of.to, now);
  return true;
}

void mover::give_up_late(duration now) {
  for (auto& [to, t] : targets_) {
    const auto is_late = [&, to = to](const auto& c) { return c.second.to == to && c.second.late <= now; };
    if (t.open > 0 && std::any_of(calls_.begin(), calls_.end(), is_late)) again(t, to, now);
  }
}

std::optional<mover::settled> mover::take_settled() {
  for (auto& [to, t] : targets_) {
    if (t.settled.empty()) continue;
    const auto count = std::min(t.settled.size(), limits::move_batch_messages_max);
    const auto end = t.settled.begin() + static_cast<std::ptrdiff_t>(count);
    settled out{to, {t.settled.begin(), end}};
    t.settled.erase(t.settled.begin(), end);
    for (const auto& n : out.numbers) {
      if (t.refused.erase(n) > 0) out.refused.push_back(n);
      if (const auto route = t.redirected.extract(n)) out.redirected.push_back({n, route.mapped()});
    }
    return out;
  }
  return std::nullopt;
}

void mover::left(const settled& what) {
  const auto at = targets_.find(what.to);
  if (at == targets_.end()) return;
  for (const auto& n : what.numbers) at->second.answered.erase(n);
}

std::optional<duration> mover::wake() const {
  std::optional<duration> at;
  const auto by = [&](duration t) { at = at ? std::min(*at, t) : t; };
  for (const auto& [to, t] : targets_)
    if (needs_read(t) && bytes_ < limits::moves_flight_bytes_max) by(t.not_before);
  for (const auto& [number, c] : calls_) by(c.late);
  return at;
}

// ---- replies --------------------------------------------------------------------------------------------------------

namespace {

/// A settled message whose dead-letter queue turned out not to exist is back in its queue. One whose move is still
/// `open` may yet come back.
void correct_outcomes(reply_effect& reply, const std::set<queue::move_key>& refused,
                      const std::set<queue::move_key>& open) {
  auto* const settled = reply.outcome ? std::get_if<queue::targets_reply>(&reply.outcome.value()) : nullptr;
  if (settled == nullptr) return;
  for (auto& result : settled->items) {
    if (result.move && open.contains(*result.move)) result = {errc::unknown_outcome, std::nullopt};
    if (!result.move || !refused.contains(*result.move)) continue;
    if (result.item && result.item->rejected)
      result = {errc::no_dead_letter, std::nullopt};
    else
      result.state = queue::settled_state::visible;
  }
}

/// For a reply that could not be held.
void correct_unheld(reply_effect& reply) {
  const auto* const settled = reply.outcome ? std::get_if<queue::targets_reply>(&reply.outcome.value()) : nullptr;
  if (settled != nullptr && !settled->moves.empty())
    correct_outcomes(reply, {}, {settled->moves.begin(), settled->moves.end()});
}

} // namespace

void held_replies::refused(const queue::move_key& move) {
  const auto [from, to] = waiting_.equal_range(move);
  for (auto at = from; at != to; ++at) held_.at(at->second).refused.insert(move);
}

void held_replies::expect(correlation_id who, const std::vector<queue::move_key>& moves, duration until) {
  if (full()) return;
  auto& h = held_[who];
  h.until = until;
  h.open.insert(moves.begin(), moves.end());
  for (const auto& m : moves) waiting_.emplace(m, who);
  deadlines_.emplace(until, who);
}

std::optional<reply_effect> held_replies::add(reply_effect reply) {
  const auto at = held_.find(reply.to);
  if (at == held_.end()) {
    correct_unheld(reply);
    return reply;
  }
  at->second.ready = std::move(reply);
  return std::nullopt;
}

void held_replies::release(std::map<correlation_id, held>::iterator at, std::vector<reply_effect>& out) {
  for (const auto& m : at->second.open) {
    auto [from, to] = waiting_.equal_range(m);
    while (from != to) from = from->second == at->first ? waiting_.erase(from) : std::next(from);
  }
  deadlines_.erase({at->second.until, at->first});
  if (auto& ready = at->second.ready) {
    correct_outcomes(*ready, at->second.refused, at->second.open);
    out.push_back(std::move(*ready));
  }
  held_.erase(at);
}

std::vector<reply_effect> held_replies::left(const mover::settled& what) {
  std::vector<reply_effect> out;
  for (const auto& number : what.numbers) {
    const queue::move_key key{what.to, number};
    std::vector<correlation_id> who;
    auto [from, to] = waiting_.equal_range(key);
    for (auto at = from; at != to; ++at) who.push_back(at->second);
    waiting_.erase(from, to);
    for (const auto& w : who) {
      const auto at = held_.find(w);
      at->second.open.erase(key);
      if (at->second.open.empty()) release(at, out);
    }
  }
  return out;
}

std::vector<reply_effect> held_replies::overdue(duration now) {
  std::vector<reply_effect> out;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) release(held_.find(deadlines_.begin()->second), out);
  return out;
}

std::vector<reply_effect> held_replies::take_all() {
  std::vector<reply_effect> out;
  while (!held_.empty()) release(held_.begin(), out);
  return out;
}

std::optional<duration> held_replies::wake() const {
  return deadlines_.empty() ? std::nullopt : std::optional(deadlines_.begin()->first);
}

} // namespace burrow
