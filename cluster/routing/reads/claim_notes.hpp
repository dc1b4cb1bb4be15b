// Lets a claim with an idempotency key go on while one partition is unavailable.
//
// That partition may hold the first claim of the key, and a retry must not claim again. So before a key claims in a
// partition, a note of that is committed in another one. If none of the others has a note for the missing partition,
// the key has never claimed there.
//
// A note is stored as an idempotency key of its own, by a take that matches no message.
#pragma once

#include "cluster/routing/job.hpp"

#include <optional>
#include <set>

namespace burrow::partitioning {

/// With two partitions, the survivor of a failure would have no place for its notes.
[[nodiscard]] bool keeps_claim_notes(const queue_context& queue);

/// Whether these two are the partitions that a queue had before it kept notes. While `keeper` reports
/// `has_former_keys`, a claim from that time may be remembered in `target` without a note.
[[nodiscard]] bool had_no_notes(const queue::layout& layout, shard_id keeper, shard_id target);

/// The part that notes that the take `whole` is about to claim in `target`.
[[nodiscard]] operation claim_note(const operation& whole, shard_id target);
/// The look whose `remembered` says whether a partition has that note.
[[nodiscard]] operation look_for_claim_note(const operation& whole, shard_id target);

/// The partition that is to keep a note for `target`, preferably an available one in this zone. Nothing if all others
/// are in `tried`.
[[nodiscard]] std::optional<shard_id> choose_note_keeper(const queue_context& queue, shard_id target,
                                                         const std::set<shard_id>& unavailable,
                                                         const std::set<shard_id>& tried);

} // namespace burrow::partitioning
