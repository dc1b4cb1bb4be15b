// What became of tenants and keys of late, for `burrow events`; the placement actor has that of nodes and shards.
#pragma once

#include "actors/membership/placement_actor.hpp"

#include <deque>
#include <mutex>
#include <string>
#include <vector>

namespace burrow {

class identity_events {
 public:
  /// Any thread. It is logged, too.
  void note(const std::string& text);
  [[nodiscard]] std::vector<cluster_event> all() const;
  static constexpr std::size_t kept_max = 1000;

 private:
  mutable std::mutex mutex_;
  std::deque<cluster_event> events_;
};

} // namespace burrow
