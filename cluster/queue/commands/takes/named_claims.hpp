// Named claims: a claim that can be read, renewed and released as a whole, by its id. Its record lists the places of
// its messages and lasts until the claim expires, even if all of them have been deleted. The messages decide who holds
// them, so a record never has to be updated when one of them is deleted, released or claimed again.
//
// The record is stored as an idempotency key that no client can send (idempotency.hpp). It therefore shares
// their limit, their cost in stored bytes and their removal, and needs no format of its own.
#pragma once

#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/types/query.hpp"

namespace burrow::queue {

/// Whether the take asks for a named claim, and the version in force has them.
[[nodiscard]] bool is_named_claim(work& w, const take& what);
/// False if the queue has as many keys and named claims as `bounds` allow.
[[nodiscard]] bool has_room_for_name(work& w, queue_state& q, const dedupe_bounds& bounds);
/// The ttl that lets a message outlive a claim of `hide` by `grace`. Nothing if it outlives the claim anyway.
[[nodiscard]] ttl_choice ttl_with_grace(const work& w, const queue_record& q, const message& m, duration hide,
                                        duration grace);
/// Stores the record of the claim that took `taken`, which is not empty.
void name_claim(work& w, queue_state& q, const std::vector<message>& taken, duration hide);
/// Erases the record of the claim, if it has one.
void forget_named_claim(work& w, queue_state& q, claim_id claim);
[[nodiscard]] messages_answer read_named_claim(work& w, queue_state& q, claim_id claim);

} // namespace burrow::queue
