// Why messages leave their queue, and the steps of a removal that change no index of a single message (backlog.hpp).
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

enum class removal_reason : std::uint8_t {
  done,     ///< by an acknowledgement
  deleted,  ///< by any other request
  replaced, ///< it is appended again with another body
  moved,    ///< the caller passes it on with its body, counts it, and notes its ending
  // These are reported as discards.
  expired,
  dropped,  ///< by drop_oldest
  given_up, ///< by the webhook sender
};

/// Nothing if the reason alone does not end the job.
[[nodiscard]] std::optional<job_state> ending_state_of(removal_reason reason);
/// The part of remove_message() that releases the body and counts. For a move that was refused and cannot return.
void finish_removal(work& txn, queue_state& queue, const message& item, removal_reason reason);
/// Removes all messages in constant time, and returns their number. The queue gets a new number with its next message,
/// and clock entries delete the keys under the old one.
std::uint64_t empty_queue(work& txn, queue_state& queue);

} // namespace burrow::queue
