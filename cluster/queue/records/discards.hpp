// Counts discarded messages in the record of their queue, and forgets the counts again (README.md).
#pragma once

#include "cluster/queue/records/work.hpp"

#include <string_view>

namespace burrow::queue {

/// A queue without settings keeps its counts for this long after its last discard.
inline constexpr duration discards_kept_for = std::chrono::hours(7 * 24);
/// While an account has this many queues with counts on a shard, a further one without settings stores none.
inline constexpr std::uint64_t discarding_queues_max = 10'000;

/// Counts a message that `q` has discarded.
void note_discard(work& w, queue_state& q, discard_reason reason, const message& discarded);
/// Counts a whole backlog.
void note_discards(work& w, queue_state& q, discard_reason reason, std::uint64_t count);
/// A client has removed a message, so the queue does not only feed subscriptions.
void note_consumer(work& w, queue_state& q);
/// The queue is being deleted.
void erase_discards(queue_state& q);

[[nodiscard]] expiry_forecast forecast_expiry(const queue_record& queue, const message& oldest);

/// Applies the limit, and updates the deadline of the counts. Called before the queue's record is stored.
void store_discards(work& w, queue_state& q);
/// Whether this value in the index of deadlines belongs to counts.
[[nodiscard]] bool is_discard_deadline(std::string_view value);
[[nodiscard]] std::string discard_deadline_value(std::string_view queue_key);
/// Processes such a deadline.
void expire_discards(work& w, std::string_view deadline_value);

} // namespace burrow::queue
