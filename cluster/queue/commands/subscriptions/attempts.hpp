// Which claims of a webhook's delivery queue count as attempts.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

/// A claim in a webhook's delivery queue counts only if the sender reports a failure.
inline constexpr std::uint16_t version_counts_failures = 6;

/// Call it when a claim ends by its deadline or by another claim; the caller saves the message. The sender reports a
/// failure by changing the claim. An unchanged one was abandoned, perhaps before any request, so it is taken off
/// `claims` and cannot make the message a dead letter.
void discount_abandoned_claim(work& w, const queue_state& q, held& h);

} // namespace burrow::queue
