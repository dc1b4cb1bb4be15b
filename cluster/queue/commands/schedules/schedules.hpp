// The commands and queries of schedules. README.md has the invariants.
#pragma once

#include "cluster/queue/records/schedule_records.hpp"
#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

[[nodiscard]] done_reply run(work& txn, queue_state& queue, const change_schedule& command);

/// Whether the insert of a run may store its message. Errors: etag_mismatch (the run is stale or early), already_exists
/// (the previous message is still there, and the schedule skips overlaps), not_here.
[[nodiscard]] errc check_schedule_run(work& txn, queue_state& queue, const schedule_run& planned);
/// Advances the schedule after that insert has stored its message.
void complete_schedule_run(work& txn, queue_state& queue, const schedule_run& planned, const message_id& sent);

/// Continues the schedule from the present date, if it was defined or has run at a later one.
void rewind_schedule(work& txn, const stored_schedule& before);
void delete_schedules(work& txn, queue_state& queue);
/// For a repair: stores both records, and everything that follows from them.
void restore_schedule(work& txn, const stored_schedule& original, const schedule_message& message);

[[nodiscard]] schedules_answer read_schedules(work& txn, const queue_state& queue, const list_schedules& request);
[[nodiscard]] due_schedules_answer read_due_schedules(work& txn, const list_due_schedules& request);
/// When the first schedule of the shard needs the leader; no_instant = never.
[[nodiscard]] instant first_schedule_due(work& txn);

} // namespace burrow::queue
