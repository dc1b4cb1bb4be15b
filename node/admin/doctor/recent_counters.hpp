// How much some counters have grown recently. The doctor uses it to warn about what is happening now, and not about
// everything since the node started.
#pragma once

#include "cluster/base/time.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <string>

namespace burrow {

/// Thread-safe. Times are by the steady clock.
class recent_counters {
 public:
  using values = std::map<std::string, double>;
  static constexpr std::chrono::minutes window{5};
  static constexpr std::chrono::seconds sample_interval{30};

  [[nodiscard]] bool is_sample_due(duration now) const;
  void add_sample(duration now, values counters);
  /// The counters that have grown during the window, to within one sample interval. All counters start at 0.
  [[nodiscard]] values increases(duration now, const values& counters) const;

 private:
  mutable std::mutex mutex_;
  std::deque<std::pair<duration, values>> samples_; ///< oldest first
};

} // namespace burrow
