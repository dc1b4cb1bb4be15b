// A parent that moves to another queue leaves a trail for an hour, by which its tally follows it. So the tally of a
// dead letter stays for as long as that does, whatever the queues' settings are.
//
// Check txn.ok() after each function.
#pragma once

#include "cluster/queue/records/part_records.hpp"
#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// Call it when a message has arrived at the target of its move. Does nothing unless it is a parent.
void leave_trail(work& txn, const moved_message& moved, shard_id to);
/// Where the parent went after it was at that address; nothing if it has not moved since.
[[nodiscard]] std::optional<parent_address> follow_trail(work& txn, const parts_key& name, const parent_address& from);

/// Whether this value of a key::due key stands for a trail.
[[nodiscard]] bool is_trail_deadline(std::string_view value);
void expire_trail(work& txn, std::string_view deadline_key, std::string_view deadline_value);

} // namespace burrow::queue
