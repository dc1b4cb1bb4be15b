// A shard refuses changes of a layout with `busy` while a backup holds it. That is brief, so the router waits.
#pragma once

#include "cluster/routing/operation.hpp"

namespace burrow::partitioning {

class busy_retry {
 public:
  static constexpr duration pause{100}, patience{5'000};

  explicit busy_retry(instant started)
      : until_(started + patience) {}

  /// Whether to send the change again after `pause`. An error is not retried: its `busy` means overload.
  [[nodiscard]] bool applies_to(const operation_result& outcome, instant now) const {
    const auto* reply = std::get_if<queue::settings_reply>(&outcome.what);
    return reply != nullptr && reply->problem == errc::busy && now < until_;
  }

 private:
  instant until_;
};

} // namespace burrow::partitioning
