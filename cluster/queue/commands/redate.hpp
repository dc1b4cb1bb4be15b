// Follows a step of the date (cluster/replica/time/README.md). A message that is due at a date is hidden until a shard
// time like any other, so after a step `clock` entries visit the deadlines of all queues with delayed messages. An
// index of such messages would instead cost every one of them a key. Schedules store dates, and need a visit only when
// the date has returned from far ahead.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// A message remembers the date at which it is due.
inline constexpr std::uint16_t version_due_dates = version_0_4;

/// The value of message::due_date for a message that is delayed until this shard time because of a date.
[[nodiscard]] inline instant due_date_for(work& txn, instant due) {
  return due > txn.now() && txn.version() >= version_due_dates ? due + date_offset(txn) : no_instant;
}

/// Starts the visits if this entry has another date offset than the one before.
void notice_date_step(work& txn);
void continue_redating(work& txn);

} // namespace burrow::queue
