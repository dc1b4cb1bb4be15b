#include "actors/gateway/delivery/lanes.hpp"

#include <algorithm>

namespace burrow::webhooks {
namespace {

/// After this many failures in a row, a lane sends one request at a time with a pause between them. A receiver that
/// has recently accepted messages between failures gets a multiple of those failures on top.
constexpr std::size_t slowed_after = 5, usual_failures_factor = 4, usual_failures_max = 250;
constexpr duration slowed_pause{100};
/// Failures that take this long slow a lane down by themselves. One at a time, each would also hold up all new
/// messages.
constexpr duration hanging_after{900};

/// These statuses say that the receiver works, and that something is wrong with the message.
bool blames_message(std::uint16_t status) {
  constexpr std::array<std::uint16_t, 5> statuses{400, 409, 413, 415, 422};
  return std::ranges::count(statuses, status) > 0;
}

} // namespace

bool lanes::is_slowed(lane which) const {
  return of(which).failures >= slowed_after + usual_failures_factor * usual_failures_;
}

std::size_t lanes::limit(lane which, std::size_t concurrency) const {
  if (is_slowed(which))
    return which == lane::fresh && of(which).is_hanging ? std::max<std::size_t>(concurrency / 2, 1) : 1;
  return which == lane::retries && are_split_ ? std::max<std::size_t>(concurrency * 3 / 4, 1) : concurrency;
}

void lanes::note_outcome(lane which, const queue::message& message, const attempt_outcome& outcome, duration now) {
  if (outcome.kind == outcome_kind::delivered) {
    usual_failures_ = std::max(std::min(of(lane::retries).failures, usual_failures_max), usual_failures_ * 15 / 16);
    for (state& one : states_) one = {.in_flight = one.in_flight};
    if (message.claims > 1) are_split_ = false;
    return;
  }
  are_split_ = true;
  of(which).is_hanging = outcome.elapsed >= hanging_after;
  ++of(lane::retries).failures;
  if (which == lane::fresh && (message.claims > 1 || !blames_message(outcome.status))) ++of(lane::fresh).failures;
  if (is_slowed(which)) of(which).not_before = now + slowed_pause;
}

void lanes::forget_failures() {
  for (state& one : states_) one = {.in_flight = one.in_flight};
  usual_failures_ = 0;
}

void lanes::restrict(queue::take& take, take_range range) const {
  if (range == take_range::fresh && highest_claimed_ != place{}) take.from.after = highest_claimed_;
  if (range == take_range::retries) take.below = place{highest_claimed_.value + 1};
  if (range == take_range::newest) take.order = queue::take_order::lifo;
}

lane lanes::classify(const queue::message& message, take_range range, bool is_ordered) {
  const bool is_passed = message.place <= highest_claimed_;
  if (range != take_range::newest) highest_claimed_ = std::max(highest_claimed_, message.place);
  if (range == take_range::all) return message.claims > 1 && (is_passed || is_ordered) ? lane::retries : lane::fresh;
  return is_passed ? lane::retries : lane::fresh;
}

void lanes::return_fresh(place at) { highest_claimed_ = std::min(highest_claimed_, place{at.value - 1}); }

} // namespace burrow::webhooks
