// The core's only time: ticks, counted from the steady clock.
#pragma once

#include "cluster/replica/context.hpp"

#include <optional>

namespace burrow {

class core_ticks {
 public:
  explicit core_ticks(replica_context& with)
      : in_(with)
      , next_(with.now.steady + limits::tick) {}

  void advance();
  /// When the core needs its next one; none while it waits for nobody.
  [[nodiscard]] std::optional<duration> wake() const;

 private:
  [[nodiscard]] bool are_needed() const;

  replica_context& in_;
  duration next_;
};

} // namespace burrow
