// Claims: grant, extend, release, undo, and the guards under which a request may touch a message. Knows neither the
// order in which messages are taken (walk.hpp) nor when a hide has run out (sweep.hpp).
#pragma once

#include "cluster/queue/commands/moves/moving.hpp"
#include "cluster/queue/indexes/backlog.hpp"

namespace burrow::queue {

/// Whether a take hides what it gets, with receipts. One without a hide only shows it.
[[nodiscard]] bool is_claim(const take& what);
/// Claims and removals do. A removal that includes hidden messages clears a queue, and is no worker's take.
[[nodiscard]] bool counts_towards_rate(const take& what);

/// Whether the guards let a request act on this message (null = there is none). Errors: receipt_stale, etag_mismatch,
/// already_exists, message_not_found.
[[nodiscard]] errc check(const condition& guard, const message* m);

/// Whether the receipt is that of any claim of this message since it was last replaced.
[[nodiscard]] bool is_claim_of_body(const condition& guard, const stored_message& stored);

/// Call it after set_hide() for a delay that is no back-off, so that retry_jobs leaves the message alone.
void mark_postponed(work& txn, held& loaded);
/// Gives it a ttl of its own, counted from now (0 = never). The caller saves it.
void set_own_ttl(work& w, queue_state& q, held& h, duration ttl);
/// Only for a webhook's delivery queue.
/// Call it when a claim ends by its deadline or by another claim; the caller saves the message. The sender reports a
/// failure by changing the claim. An unchanged one was abandoned, perhaps before any request, so it is taken off
/// `claims` and cannot make the message a dead letter.
void discount_abandoned_claim(work& w, const queue_state& q, held& h);
/// Hides it for a claim. The caller has made sure that it may be claimed.
void grant(work& w, queue_state& q, held& h, claim_id claim, duration hide, const std::string& worker);
/// Records an extension with a receipt, if the claim has a named worker. The caller saves the message.
void note_heartbeat(message& item, std::optional<duration> running, instant now);
/// Sets what is given. hide 0 releases it, its receipt is stale then; another hide extends the claim that it has had
/// last, or delays it. Without either nothing changes. A release may send it away (moving.hpp): it is not in the queue
/// any more then, and if another shard has to be told, it returns which move that is.
std::optional<move_key> change_attributes(work& w, queue_state& q, held& h, const ttl_choice& ttl,
                                          std::optional<duration> hide);
/// Ends the claim of a message that was replaced under it. The message starts again, and is saved.
void rerun(work& txn, queue_state& queue, held& loaded);
/// Sends a message whose receipt the caller has made stale to the dead-letter queue, and leaves it as a reply shows it.
std::optional<move_key> release_away(work& w, queue_state& q, held& h, dead_letter_cause why);
/// Undoes a claim: visible again and not counted, unless the message has moved on.
void undo(work& w, queue_state& q, claim_id claim, place at);

} // namespace burrow::queue
