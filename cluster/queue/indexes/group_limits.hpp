// The settings release_holds_group and group_rate. Both take a group out of the line (groups.hpp) until a timer fires,
// so no take examines it. Its messages do not change, and count as visible and blocked.
//
// A group has up to two timers: one for its hold, and one for its rate. The latter fires when the rate allows the next
// message, and again when the debt is paid off. A timer keeps the record of its group, and the number of its queue,
// even without messages. A purge discards the number, and therefore all timers.
//
// Each kind of timer has an index, ordered by epoch and deadline. Raising the epoch makes all its timers due in
// constant time, and later entries fire them within their budgets.
//
// Call these functions only while all messages of the group are saved.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <string>

namespace burrow::queue {

/// Call it when a job of the group is released with this delay. It never shortens a hold.
void hold_group(work& txn, queue_state& queue, const std::string& name, duration delay);
/// Counts one message of the group as delivered. The group must not be waiting.
void spend_group_rate(work& txn, queue_state& queue, const std::string& name);

void end_group_holds(work& txn, queue_state& queue);
/// Returns whether the group was held.
bool end_group_hold(work& txn, queue_state& queue, const std::string& name);
/// Call it after the rules have changed. It ends the holds, or forgets the debts, if their settings differ.
void adapt_group_limits(work& txn, queue_state& queue, const queue_rules& before);
/// Fires due timers until the budget falls to `floor`. False if some are left.
bool fire_group_timers(work& txn, queue_state& queue, std::size_t floor);

[[nodiscard]] group_wait wait_of_group(work& txn, const queue_state& queue, const std::string& name);
[[nodiscard]] inline bool is_group_waiting(work& txn, const queue_state& queue, const std::string& name) {
  return queue.record.group_timers.has_waiting() && wait_of_group(txn, queue, name) != group_wait{};
}
[[nodiscard]] group_waits waits_of_groups(work& txn, const queue_state& queue, instant oldest_visible_since);

} // namespace burrow::queue
