// The copies of a delayed message wait out the same delay. From version_0_10, deleting, replacing or rescheduling the
// message does the same to its untried copies for webhooks. Copies for queues have already left, and cannot be reached.
// A purge of chosen messages counts as a deletion, because that is how the CLI cancels. Other purges leave the copies.
//
// A copy is stored by the entry that stores its original, so it is the first message of its delivery queue after the
// original's place. A replacement keeps its old place, and remembers the new one in attempt_notes::copies_from.
// A restored message has a new place, but its id names the old one.
#pragma once

#include "cluster/queue/records/loaded_message.hpp"

#include <vector>

namespace burrow::queue {

class delayed_copies {
 public:
  /// Call it before the original changes. False if the entry has no budget left for the copies. Check txn.ok().
  [[nodiscard]] bool find(work& txn, const queue_state& source, const message& original);
  /// Whether the original may have delayed copies besides those that were found.
  [[nodiscard]] bool has_others() const { return has_others_; }

  void cancel(work& txn);
  /// Gives them the new delay of the original.
  void reschedule(work& txn, const message& original);

 private:
  struct found_copy {
    queue_state* delivery = nullptr;
    held loaded;
  };

  std::vector<found_copy> found_;
  bool has_others_ = false;
};

/// Call it before a replacement and its copies are stored.
void note_next_copies(work& txn, message& replacement);

} // namespace burrow::queue
