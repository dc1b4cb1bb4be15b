// Replies and read results that come with bodies: from memory if they are there, else held until a reader brings them.
// Bodies being read are pinned: the delta that erases one is not written before.
#pragma once

#include "cluster/replica/context.hpp"

#include <optional>
#include <set>
#include <vector>

namespace burrow {

class response_bodies {
 public:
  explicit response_bodies(replica_context& with)
      : in_(with) {}

  struct outcome {
    response what;
    std::optional<error> damage; ///< then `what` cannot be shown
  };
  /// Adds the bodies of the messages in it. Nothing: a reader brings some of them, and loaded() has the outcome.
  [[nodiscard]] std::optional<outcome> add_to(response what, std::uint32_t by_ref_above);
  /// Likewise, with a bodies_effect as the response.
  [[nodiscard]] std::optional<outcome> serve(body_read what);
  [[nodiscard]] outcome loaded(body_load load, std::vector<loaded_item> values);

  [[nodiscard]] const std::multiset<body_key>& pinned() const { return pins_; }
  void unpin_all() { pins_.clear(); }

 private:
  [[nodiscard]] std::optional<outcome> fill(body_load load, std::uint32_t by_ref_above);

  replica_context& in_;
  std::multiset<body_key> pins_;
};

} // namespace burrow
