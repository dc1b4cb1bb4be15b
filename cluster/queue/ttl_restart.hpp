// `restore --ttl restart`: every message and subscription of a backup gets its whole ttl again.
#pragma once

#include "cluster/queue/machine.hpp"

namespace burrow::queue {

class work;

/// Lets the ttl of a moving message start at `start`, unless it starts even later, after a delay.
void renew_ttl(moved_message& moved, instant start);

/// Does that to the state of a shard that is not running, a page at a time. Everything else stays as it is.
class ttl_restart {
 public:
  /// `at.now` is the shard's last time: what had expired by then stays expired. `at.index` numbers the new deadlines,
  /// and goes up by one with each page, so the shard must never use those indices. `state` must have every key.
  ttl_restart(apply_meta at, instant start, view& state);

  [[nodiscard]] bool is_done() const { return next_key_.empty(); }
  /// The caller makes the changes visible in the state before the next call.
  [[nodiscard]] outcome next_page();

 private:
  void renew_queue(work& txn);
  void renew_leaving(work& txn);
  void renew_subscriptions(work& txn);

  apply_meta at_;
  instant start_;
  view& state_;
  std::string next_key_; ///< of a queue, a leaving message or a subscription, in this order; empty at the end
  place next_place_;     ///< in that queue
};

} // namespace burrow::queue
