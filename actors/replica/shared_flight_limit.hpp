// The flight_limit of a node: its replicas and the log writer run on several threads. Calls are a few comparisons under
// a lock.
#pragma once

#include "cluster/replica/admission/flight_limit.hpp"

#include <mutex>

namespace burrow {

class shared_flight_limit final : public flight_limit {
 public:
  [[nodiscard]] std::optional<std::size_t> of(const tenant_id& tenant, duration now) override {
    const std::scoped_lock lock(guard_);
    return rule_.of(tenant, now);
  }
  void synced(std::chrono::microseconds took) override {
    const std::scoped_lock lock(guard_);
    rule_.synced(took);
  }

 private:
  std::mutex guard_;
  flight_rule rule_;
};

} // namespace burrow
