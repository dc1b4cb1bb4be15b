// A job as a parent: it begins a round, waits, gets reports, and resumes (README.md). Check txn.ok() after each
// function.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

/// Gives a message with a valid receipt the link under which that claim sends parts. It saves the message only if that
/// changes it. Errors: receipt_stale, parts_unsupported.
[[nodiscard]] errc plan_parts(work& txn, queue_state& queue, held& loaded, const parts_plan& plan);
/// Carries out the outcome `wait`, and saves the message. Errors: parts_mismatch.
[[nodiscard]] errc wait_for_parts(work& txn, queue_state& queue, held& loaded, const parts_key& name);
/// Call it before a hide that has run out is ended. It explains to a waiting parent why it runs without its parts.
void blame_missing_report(work& txn, queue_state& queue, held& loaded);

[[nodiscard]] parents_answer read_parents(work& txn, const check_parents& request);
[[nodiscard]] parts_summary summarize_parts(work& txn, const queue_state& queue);

} // namespace burrow::queue
