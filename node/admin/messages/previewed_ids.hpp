// The messages that a preview hands to a later redrive or deletion.
#pragma once

#include "cluster/queue/types/tasks/stamp.hpp"

#include <nlohmann/json.hpp>

namespace burrow {

struct previewed_ids {
  std::vector<std::string> stamped{};

  void add(const queue::message& message) { stamped.push_back(queue::stamped_id(message)); }

  /// Sets `ids` and `stamps`.
  void write(nlohmann::ordered_json& into) const {
    std::vector<std::string> ids, stamps;
    for (const auto& text : stamped) {
      const queue::chosen_id parts(text);
      ids.emplace_back(parts.id);
      stamps.emplace_back(parts.stamp);
    }
    into["ids"] = ids;
    into["stamps"] = stamps;
  }
};

} // namespace burrow
