// The index of message groups. The ready keys of a queue form its line, which takes serve from the front. A message
// without a group has its own key there. A group has one key, however many messages it has, and none while it cannot
// deliver. In `fifo` that key is at the place of its oldest message, while that is visible. In `fair` it is at the
// group's turn, while it has a visible message and is below max_group_claimed. A `fifo` group also gets a turn, at the
// end of the line, if its last claim had group_batching::by_group. A group that is held or limited has no key in
// either mode (group_limits.hpp).
//
// This file writes only the records and keys of groups. It never changes a message.
#pragma once

#include "cluster/queue/records/group_records.hpp"
#include "cluster/queue/records/work.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow::queue {

/// The mode in which the message is indexed. It is `none` if its group is not a valid name.
[[nodiscard]] group_mode mode_of_group(const queue_record& record, const message& item);
[[nodiscard]] inline group_mode mode_of(const queue_record& record, const message& item) {
  return item.attributes.group.empty() || !record.has_groups() ? group_mode::none : mode_of_group(record, item);
}

// ---- for backlog.cpp only, and only for messages whose mode is not `none` -------------------------------------------

void add_to_group(work& txn, queue_state& queue, const message& item);
void remove_from_group(work& txn, queue_state& queue, const message& item);
/// Call it after the message's hide or claim has changed.
void update_in_group(work& txn, queue_state& queue, const message& item, bool was_visible, bool was_claimed);
/// Puts a `fair` group at the end of the line, if it can deliver and is not in line yet.
void offer_turn(work& txn, queue_state& queue, const std::string& name);

// ---- for group_limits.cpp only --------------------------------------------------------------------------------------

/// Takes the group out of the line, or offers it again. Call it when group_limits::is_waiting() has changed.
void update_waiting_group(work& txn, queue_state& queue, group_mode mode, const std::string& name);

// ---- for takes ------------------------------------------------------------------------------------------------------

/// Whether a take may have this visible message, regardless of its position in the line.
[[nodiscard]] bool may_be_taken(work& txn, queue_state& queue, const message& item);
/// False if an older message of its `fifo` group remains.
[[nodiscard]] bool is_next_of_group(work& txn, queue_state& queue, const message& item);
/// The oldest message of a `fifo` group.
[[nodiscard]] place next_of_group(work& txn, queue_state& queue, const std::string& name);
/// Decides where a `fifo` group stands when it next gets in line.
void set_takes_turns(work& txn, queue_state& queue, const std::string& name, bool takes_turns);
/// The next message of the `fair` group at the front of the line. Nothing if the group gives up its turn, because it is
/// at its limit or has far more claimed messages than the others.
[[nodiscard]] std::optional<place> take_turn(work& txn, queue_state& queue, const std::string& name);
/// Call it before that message is taken. The group goes to the end of the line if it has another.
void end_turn(work& txn, queue_state& queue, const std::string& name);
/// Up to `count` places that follow `after` in a `fifo` group, in order. It returns at least one if there is any.
[[nodiscard]] std::vector<place> followers_of(work& txn, queue_state& queue, const std::string& name, place after,
                                              std::size_t count);

} // namespace burrow::queue
