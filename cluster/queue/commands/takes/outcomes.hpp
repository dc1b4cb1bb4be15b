// What becomes of a message when its claim ends: by the outcome that its worker reports, or by its deadline.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

/// Applies the outcome to a message whose receipt was checked, and sets `state`, `delay` and `move` of the result.
/// Errors: no_dead_letter, which changes nothing. Check txn.ok().
[[nodiscard]] errc apply_outcome(work& txn, queue_state& queue, held& loaded, const settle& command,
                                 const settle_target& report, target_result& result);

/// Processes the deadline of a claim or delay that has run out.
void end_hide(work& txn, queue_state& queue, held& loaded);

} // namespace burrow::queue
