// The requests of a parent at the queue of its parts: an insert with a parts_sender, and seal_parts.
#pragma once

#include "cluster/queue/records/tallies.hpp"

#include <expected>

namespace burrow::queue {

/// Creates the tally, or begins the sender's round in it. Errors: parts_unsupported, receipt_stale, quota_exceeded,
/// not_here.
[[nodiscard]] std::expected<loaded_tally, errc> begin_sending(work& txn, queue_state& queue, const parts_sender& sender,
                                                              const defaults& account);

/// Requests the records of all parts of an insert, so that they load together.
void request_parts(work& txn, const tally_record& tally, const insert& command);

/// The link for the message of this part, after begin_sending(). Errors: already_exists (it is live or done),
/// parts_mismatch, not_here.
[[nodiscard]] std::expected<part_link, errc> admit_part(work& txn, const queue_state& queue, const parts_key& name,
                                                        std::uint32_t number);

} // namespace burrow::queue
