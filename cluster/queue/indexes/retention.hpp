// The retention of a queue: the ttl of messages that have none of their own. A change can apply to stored messages.
//
// The command only records the change in the queue. From then on hold() gives every message that it reads the new
// expiry, so the change is in force at once. Later entries rewrite the messages and rebuild the ttl order, a bounded
// number at a time.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

struct held;

/// The queue's default_ttl or else `fallback`, within its max_ttl. 0 = never.
[[nodiscard]] duration retention_of(const queue_rules& rules, duration fallback);

/// Where the ttl of a message came from, or presumably came from, if its queue has had this retention.
[[nodiscard]] ttl_source source_of_ttl(const message& m, duration retention);
[[nodiscard]] constexpr bool follows_retention(ttl_source source) {
  return source == ttl_source::queue || source == ttl_source::presumed;
}
/// When a message that follows this retention expires.
[[nodiscard]] instant expiry_under(const message& m, duration retention);
/// Updates a message in memory, if the change has not reached it yet.
void apply_retention(const retention_change& change, stored_message& x);
/// Called before an unclaimed message gets a new delay. Its ttl starts after that delay if it is long
/// (long_delays.hpp), or if the ttl has not started yet. The caller saves the message.
void reschedule_ttl(work& w, queue_state& q, held& h, duration delay);

/// Applies the retention of the queue's current rules to its messages. It replaces a change that is still running.
void begin_retention(work& w, queue_state& q, const queue_rules& before, duration fallback);
/// Rewrites messages until the budget falls to `floor`. False if some are left.
bool continue_retention(work& w, queue_state& q, std::size_t floor);

} // namespace burrow::queue
