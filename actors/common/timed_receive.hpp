// Waits for a message on an ordinary thread, with a time limit.
//
// Use this instead of caf::after(). For a blocking actor, CAF 0.17 computes that deadline with the wall clock, so a
// step of the clock would end the wait at once, or extend it by the whole step.
#pragma once

#include <caf/actor_clock.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/system_messages.hpp>

#include <cstdint>
#include <optional>

namespace burrow {

/// Calls `handler` with the next message of its type. Returns false if none arrives within `limit`.
template <class Handler>
bool receive_within(caf::scoped_actor& self, caf::actor_clock::duration_type limit, const Handler& handler) {
  constexpr auto timer_type = caf::atom("b_receive");
  const auto deadline = self->clock().now() + limit;
  const auto timer_id = static_cast<std::uint64_t>(deadline.time_since_epoch().count());
  self->clock().set_ordinary_timeout(deadline, self.ptr(), timer_type, timer_id);
  std::optional<std::uint64_t> expired;
  do { // the timer of an earlier call may have fired before it was cancelled
    expired.reset();
    self->receive(Handler{handler}, [&](const caf::timeout_msg& timer) { expired = timer.timeout_id; });
  } while (expired && *expired != timer_id);
  self->clock().cancel_ordinary_timeout(self.ptr(), timer_type);
  return !expired;
}

} // namespace burrow
