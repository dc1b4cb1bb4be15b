// Operators' orders on their way to the leader of shard 0. An order is lost if a connection breaks or that leader
// changes, so each is repeated until the map shows it, and only then confirmed.
#pragma once

#include "actors/membership/placement_actor.hpp"

#include <caf/actor.hpp>

#include <vector>

namespace burrow {

class pending_orders {
 public:
  struct request {
    placement::admin_message order; ///< a node_order, move_order or pin_order
    caf::actor from;
    operator_answer reply;
    instant since;
  };

  void add(request one) { waiting_.push_back(std::move(one)); }
  /// Replies to the requests that this map shows, and to those that have waited too long.
  void settle(const placement::map_order& known, instant now);
  /// The orders to send again.
  [[nodiscard]] std::vector<placement::admin_message> unconfirmed() const;
  [[nodiscard]] bool empty() const { return waiting_.empty(); }

 private:
  std::vector<request> waiting_;
};

} // namespace burrow
