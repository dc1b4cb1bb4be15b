// Which messages a redrive of the node (partial_redrives.hpp) moves, and how they are divided into steps. Pure.
#pragma once

#include "cluster/queue/types/command.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow {

enum class redrive_fit : std::uint8_t { no, stays, moves };
[[nodiscard]] redrive_fit fit_of(const queue::message& m, instant now, const queue::redrive& order,
                                 const queue::task_filter& filter);

/// The ids of a step, and the queue that they move to; nothing: each to its origin.
struct redrive_batch {
  std::vector<std::string> ids;
  std::optional<std::string> to;
};

/// Messages that were selected and are in no step yet, in order.
class redrive_selection {
 public:
  void add(const queue::message& m);
  [[nodiscard]] std::size_t size() const { return pending_.size(); }
  [[nodiscard]] bool empty() const { return pending_.empty(); }
  /// Removes the next step's messages. `moved`: how many the earlier steps moved, less than the order's limit.
  [[nodiscard]] redrive_batch take_batch(const queue::redrive& order, const queue::task_filter& filter,
                                         std::uint64_t moved);

 private:
  struct entry {
    std::string id, origin;
    bool named = false;
  };
  std::vector<entry> pending_;
};

} // namespace burrow
