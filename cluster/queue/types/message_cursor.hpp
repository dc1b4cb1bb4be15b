// The position of a reader that goes through many messages with `list_messages`. One query examines a limited number
// of messages, so a page can be empty although messages follow it, for example behind many that have expired. Only
// `more` says whether the end is reached, and only `last` says where the next page begins.
#pragma once

#include "cluster/queue/types/query.hpp"

namespace burrow::queue {

class message_cursor {
 public:
  message_cursor() = default;
  /// Begins after this place in the direction of the list. Place 0 is the beginning.
  explicit message_cursor(place after) {
    if (after != place{}) from_.after = after;
  }

  /// For `list_messages::from`.
  [[nodiscard]] const position& from() const { return from_; }
  [[nodiscard]] bool at_end() const { return at_end_; }

  /// Moves behind a page that was read at from(). Returns false, and stays, if the page has `more` but no new
  /// position: the same query would then be repeated forever.
  [[nodiscard]] bool advance(const messages_answer& page) {
    position next;
    next.after = page.last;
    if (page.by_priority) next.priority = page.last_priority;
    const bool has_moved = page.last != place{} && next != from_;
    if (has_moved) from_ = std::move(next);
    at_end_ = !page.more;
    return has_moved || at_end_;
  }

 private:
  position from_;
  bool at_end_ = false;
};

} // namespace burrow::queue
