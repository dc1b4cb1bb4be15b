// The query get_jobs: for each id, the live message or else its ending. The command erase_job finds its job in the same
// way.
//
// A reported ending is final, so a lookup in a queue with keep_finished processes no deadline. An entry with an earlier
// time may still be on its way, and may claim the job or extend its claim. An overdue job is live until the leader's
// next clock entry, which is due at the same deadline, stores its ending.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// The caller discards the draft. Check txn.ok().
[[nodiscard]] jobs_answer read_jobs(work& txn, queue_state& queue, const get_jobs& request);
[[nodiscard]] job_status status_of_live_job(const work& txn, const queue_state& queue, message&& item);

} // namespace burrow::queue
