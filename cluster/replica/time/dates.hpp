// Converts between shard time, in which the machine works, and the dates that everything outside a shard uses
// (README.md). Schedules and message::due_date are dates on both sides.
#pragma once

#include "cluster/queue/types/query.hpp"

namespace burrow {

void shift_times(queue::moved_message& moved, duration by);

/// `offset` is clock_offsets::date.
void to_dates(queue::reply& reply, duration offset);
void to_dates(queue::answer& answer, duration offset);
/// `now` is the shard time of the command's entry.
void to_shard_time(queue::action& command, instant now, duration offset);

} // namespace burrow
