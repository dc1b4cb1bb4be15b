// Collects the attempts of one subscription, and decides when they are written to its record and to the log. Pure.
#pragma once

#include "actors/webhooks/request.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace burrow::webhooks {

/// `now` is steady time.
class attempt_reports {
 public:
  void add(const queue::message& message, const attempt_outcome& outcome);
  /// The subscription has changed, so the next attempt is reported at once.
  void restart() { reported_.reset(); }
  /// Nothing can be sent, for this reason.
  void add_problem(std::string problem);
  /// Pauses the subscription after a 410, if it still has this revision.
  void pause_as_gone(std::uint64_t revision, duration now);
  /// When take() has something; duration::max() if there is nothing to report.
  [[nodiscard]] duration due() const;
  /// The changes of the subscription that are due, or all of them. They lack its id.
  [[nodiscard]] std::vector<queue::subscribe> take(duration now, bool takes_all);

 private:
  /// Moves the attempts that have not been reported into a new change.
  queue::subscribe& add_change(duration now);

  std::vector<queue::subscribe> changes_;
  std::vector<queue::delivery_attempt> recent_;
  std::optional<attempt_outcome> reported_, unreported_;
  duration reported_at_{0};
};

/// Lines for the log, about a receiver that has begun or ceased to fail.
class failure_log {
 public:
  void add(const destination& to, const attempt_outcome& outcome, duration now);
  /// `text` follows the name of the subscription.
  void write(const destination& to, const std::string& text);
  void forget_failures() { failures_ = 0; }
  /// Whether the last attempt failed.
  [[nodiscard]] bool has_failures() const { return failures_ > 0; }
  [[nodiscard]] std::vector<std::string> take_lines() { return std::exchange(lines_, {}); }

 private:
  std::vector<std::string> lines_;
  std::size_t failures_ = 0; ///< in a row
  duration next_failure_at_{0};
  bool has_logged_failure_ = false;
};

} // namespace burrow::webhooks
