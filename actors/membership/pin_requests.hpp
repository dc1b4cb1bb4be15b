// Operators' requests to pin or unpin a leader. Each is repeated until the map shows it, and only then confirmed.
#pragma once

#include "actors/membership/placement_actor.hpp"

#include <caf/actor.hpp>

#include <vector>

namespace burrow {

class pin_requests {
 public:
  struct request {
    placement::pin_order order;
    caf::actor from;
    operator_answer reply;
    instant since;
  };

  void add(request one) { waiting_.push_back(std::move(one)); }
  /// Replies to the requests that this map shows, and to those that have waited too long.
  void settle(const placement::shard_map& map, instant now);
  /// The orders to send again.
  [[nodiscard]] std::vector<placement::pin_order> unconfirmed() const;

 private:
  std::vector<request> waiting_;
};

} // namespace burrow
