#include "cluster/replica/time/ticks.hpp"

namespace burrow {

/// A leader that is alone waits for nobody, and neither does a replica that nobody has spoken to. One that is alone and
/// does not lead yet campaigns at its next tick; one that was spoken to must notice when its leader falls silent.
bool core_ticks::are_needed() const {
  return in_.has_peers() || (!in_.leads && (!in_.core.config().voters.empty() || in_.core.status().leader));
}

// A process that stood still has heard nobody meanwhile, so that time is one tick, and what waits for it comes first;
// but a sleeping core counts all of them, since nothing else is to wake it.
void core_ticks::advance() {
  const auto now = in_.now.steady;
  if (!are_needed() || now < next_) return;
  auto passed = (now - next_) / limits::tick + 1;
  do in_.core.tick();
  while (--passed > 0 && in_.core.status().asleep);
  next_ = std::max(next_ + limits::tick, now + limits::tick / 2);
}

std::optional<duration> core_ticks::wake() const {
  if (!are_needed()) return std::nullopt;
  const auto s = in_.core.status();
  return next_ + (s.asleep ? (s.sleep_ticks_left - 1) * limits::tick : duration{0});
}

} // namespace burrow
