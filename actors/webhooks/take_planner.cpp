#include "actors/webhooks/take_planner.hpp"

#include "cluster/base/assert.hpp"

#include <algorithm>

namespace burrow::webhooks {
namespace {

/// Each insert announces a visible message, which may be a retry. This limits the takes that find none.
constexpr duration retries_pause{100};
/// No notice announces the end of a delay, so the consumer peeks for it.
constexpr duration peek_soon{1'000}, peek_delay_min{10}, peek_delay_max{60'000};

/// With `visible_left` and no message, max_claimed is reached: another take would find none either.
bool leaves_messages(const queue::take_reply& reply) {
  return reply.more || (reply.visible_left && !reply.items.empty());
}

} // namespace

void take_planner::notice(bool visible, duration now) {
  if (visible) expects_fresh_ = expects_retries_ = true;
  peek_at_ = std::min(peek_at_, now + peek_soon);
}

/// Retries that wait for a free request must not hide new messages whose delay, or wait for the rate, has ended.
duration take_planner::peek_due() const { return is_peeking_ || expects_fresh_ ? duration::max() : peek_at_; }

void take_planner::begin_peek() {
  BURROW_ASSERT(!is_peeking_);
  is_peeking_ = true;
  peek_at_ = duration::max();
}

void take_planner::end_peek(const queue::look_answer* found, const clock_reading& at) {
  BURROW_ASSERT(is_peeking_);
  is_peeking_ = false;
  if (found == nullptr || found->maybe) return notice(found != nullptr, at.steady);
  if (found->next_visible == no_instant) return;
  peek_at_ = std::min(peek_at_, at.steady + std::clamp(found->next_visible - at.wall, peek_delay_min, peek_delay_max));
}

bool take_planner::expects_large_message() const { return std::ranges::max(message_bytes_) > take_bytes; }

std::optional<take_range> take_planner::next_range(const take_demand& demand, duration now) const {
  if (!demand.is_split) return demand.fresh && expects_messages() ? std::optional(take_range::all) : std::nullopt;
  const bool wants_fresh = demand.fresh && expects_fresh_;
  const bool wants_retries = demand.retries && expects_retries_ && now >= retries_not_before_;
  if (wants_retries && !(wants_fresh && took_retries_)) return take_range::retries;
  if (!wants_fresh) return std::nullopt;
  return demand.tries_newest && !took_newest_ ? take_range::newest : take_range::fresh;
}

reservation take_planner::memory_for(take_range range) const {
  const std::size_t bytes = message_bytes_.at(static_cast<std::size_t>(range));
  if (bytes <= take_bytes) return {resource::small_bodies, take_bytes};
  return {resource::large_bodies, (bytes + take_bytes - 1) / take_bytes * take_bytes};
}

planned_take take_planner::begin_take(take_range range, std::size_t room) {
  BURROW_ASSERT(room > 0);
  if (range != take_range::retries) expects_fresh_ = false;
  if (range == take_range::retries || range == take_range::all) expects_retries_ = false;
  const reservation memory = memory_for(range);
  const auto bytes_each = std::max<std::size_t>(message_bytes_.at(static_cast<std::size_t>(range)), 1);
  return {range, memory, std::min(room, memory.bytes / bytes_each)};
}

void take_planner::end_take(const planned_take& take, const queue::take_reply& reply, const take_usage& usage,
                            duration now) {
  const bool has_more = leaves_messages(reply), waits_for_rate = reply.rate_wait > duration{0};
  notice(usage.returned_any || (has_more && take.range == take_range::all), now);
  if (take.range == take_range::retries) {
    if (has_more) expects_retries_ = true;
    if (!reply.more && reply.items.size() < take.limit) retries_not_before_ = now + retries_pause;
  } else if (take.range != take_range::all) {
    if (reply.more || (has_more && usage.ended_with_fresh)) expects_fresh_ = true;
    if (reply.visible_left) expects_retries_ = true;
  }
  if (waits_for_rate) peek_at_ = now + std::max(reply.rate_wait, peek_delay_min);
  // This take has not seen its range. If it counted as a turn, one lane would get each message that the rate allows.
  if (waits_for_rate && reply.items.empty()) return;
  took_retries_ = take.range == take_range::retries;
  if (!took_retries_) took_newest_ = take.range == take_range::newest;
  update_size(take.range, reply, usage);
  BURROW_ASSERT(!usage.returned_any || memory_for(take.range).bytes >= usage.largest_bytes);
}

void take_planner::update_size(take_range range, const queue::take_reply& reply, const take_usage& usage) {
  if (reply.items.empty() && reply.more) return; // it reached its work limit before the first message
  const bool has_more = range == take_range::all ? expects_messages() : reply.more;
  const bool is_exhausted = !usage.returned_any && !has_more && reply.rate_wait == duration{0};
  // A small message that arrives later must not wait for large memory.
  const std::size_t bytes = is_exhausted && usage.largest_bytes > take_bytes ? 0 : usage.largest_bytes;
  message_bytes_.at(static_cast<std::size_t>(range)) = bytes;
}

} // namespace burrow::webhooks
