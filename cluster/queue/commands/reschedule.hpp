// Gives an unclaimed message a new due time (version_long_delays).
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

/// The message is delayed until `due`, or visible if that has passed. Its ttl starts again at that time: `ttl`, or else
/// one of the same length as before. Errors, after which nothing has changed: invalid_parameter, message_claimed, busy.
/// Unless it `follows_date`, a step of the clock leaves its remaining delay as it is.
[[nodiscard]] errc reschedule(work& txn, queue_state& queue, held& loaded, instant due, const ttl_choice& ttl,
                              bool follows_date = true);
/// Makes an unclaimed message visible, and sets message::runs_now. Errors: message_claimed, busy.
[[nodiscard]] errc run_now(work& txn, queue_state& queue, held& loaded, const ttl_choice& ttl);

} // namespace burrow::queue
