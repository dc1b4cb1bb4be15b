// Collects the attempts of one subscription, and decides when they are written to its record. Pure.
#pragma once

#include "actors/gateway/delivery/request.hpp"

#include <optional>
#include <vector>

namespace burrow::webhooks {

/// `now` is steady time.
class attempt_reports {
 public:
  /// Before version_webhook_controls only the last attempt is stored, and `keeps_recent` is false.
  void add(const queue::message& message, const attempt_outcome& outcome, bool keeps_recent, duration now);
  /// The next attempt is reported at once.
  void restart() { reported_.reset(); }
  /// duration::max() if there is nothing to report.
  [[nodiscard]] duration due() const;
  /// Moves what has not been reported into the command.
  void take(queue::subscribe& into, duration now);

 private:
  std::vector<queue::delivery_attempt> recent_;
  std::optional<attempt_outcome> reported_, unreported_;
  duration reported_at_{0};
};

} // namespace burrow::webhooks
