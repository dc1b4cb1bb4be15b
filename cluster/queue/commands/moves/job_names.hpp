// The name of a redriven dead letter, from version_0_7.
//
// A dead letter loses its name if another message of the dead-letter queue has it. But a client may still wait for the
// job under that name, and must get this job's result and no other. So the dead letter travels under its original name,
// which takes it to the partition that has its ending, and that partition decides.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// The name that the message has lost as a dead letter, or an empty one.
[[nodiscard]] std::string_view lost_name_of(work& txn, const message& item);
/// Call it when a redrive starts a move, while the message still has its origin.
void carry_job_name(work& txn, moved_message& moved);
/// Call it on arrival. If the name has a `dead` ending, the job of that ending gets it, and older dead letters lose it.
/// Otherwise a lost name stays lost. Check txn.ok().
void settle_job_name(work& txn, const queue_state& target, moved_message& moved);

} // namespace burrow::queue
