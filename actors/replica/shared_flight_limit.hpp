// The flight_limit of a node: its replicas and the log writer run on several threads. Calls take a lock briefly.
#pragma once

#include "cluster/replica/admission/flight_limit.hpp"

#include <mutex>

namespace burrow {

class shared_flight_limit final : public flight_limit {
 public:
  explicit shared_flight_limit(std::size_t cores = 1)
      : rule_(flight_rule::shipped, cores) {}

  [[nodiscard]] std::optional<std::size_t> of(const tenant_id& tenant, shard_backlog backlog, duration now) override {
    const std::scoped_lock lock(guard_);
    return rule_.of(tenant, backlog, now);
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
