// Gives refusals their turns. One is cheap, but strangers and accounts over their rate can ask for any number, and
// would take the time of those who are let in: so one thread answers a bounded number a second, and the others wait.
// The limit is per thread, so refusals take the same share of the CPU with any number of threads.
// Nobody is remembered: no stranger can have a key, an account or an address locked out.
#pragma once

#include <algorithm>
#include <chrono>

namespace burrow {

class refusal_pace {
 public:
  using time = std::chrono::steady_clock::time_point;
  using span = std::chrono::steady_clock::duration;

  static constexpr span one_every = std::chrono::milliseconds{1};
  /// So many may follow at once where there were few: a client with some mistakes does not notice.
  static constexpr unsigned saved_max = 100;
  /// Longer no answer is kept back, however many connections wait.
  static constexpr span wait_max = std::chrono::seconds{1};

  /// How long the next refusal has to wait; nothing or less: it goes at once. One that was dear takes several `turns`.
  [[nodiscard]] span next(time now, unsigned turns = 1) {
    turn_ = std::clamp(turn_ + one_every * turns, now - one_every * saved_max, now + wait_max);
    return turn_ - now;
  }

 private:
  time turn_{}; ///< of the last one
};

} // namespace burrow
