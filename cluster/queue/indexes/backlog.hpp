// The owner of a queue's messages and of all their indexes. Every change of a message goes through these functions, so
// its record, the queue's counters and the indexes always agree. They apply no rules: the caller has decided.
//
//   index            has a message while                          stored as (records/README.md)
//   ready            it is visible, and not served by group       a ready key, or nothing in the fresh part
//   hidden           it is claimed or delayed                     its place in a deadline group
//   waiting to move  there is no room to move it to its shard     a line key, instead of the deadline
//   group            it is served by group, and does not wait     the record of its group (groups.hpp)
//   expiry           it has a ttl that has not been processed     the ttl order, or its place in a deadline group
//   name, id         it has a name, or an id from another place   a key with its place
//
// A message is in exactly one of the states visible, hidden and waiting to move. Check txn.ok() after each function.
#pragma once

#include "cluster/queue/indexes/removal.hpp"
#include "cluster/queue/records/loaded_message.hpp"
#include "cluster/queue/types/retention.hpp"

#include <optional>

namespace burrow::queue {

// ---- lookups --------------------------------------------------------------------------------------------------------

/// Whether no live message shows this id. An expired message gives up its name here.
[[nodiscard]] bool is_free(work& txn, queue_state& queue, std::string_view id);

// ---- adding: `added` must be empty, and receives the stored message -------------------------------------------------

/// Appends a new message, and assigns its id and place. Errors: already_exists, if several ids in a row are in use as
/// names.
[[nodiscard]] errc append(work& txn, queue_state& queue, message&& item, held& added);
/// Appends a message that has an id already, and cannot fail. The message loses its name if that is in use, and gets
/// another id if its own is.
void append_moved(work& txn, queue_state& queue, message item, held& added);
/// Returns a message to its old place. It is appended instead if its name or that place cannot be restored.
void put_back(work& txn, queue_state& queue, message item, held& added);
/// Adds a message with its place and id to a state that is being rebuilt, and ignores its old index fields. Places must
/// ascend from call to call, and the name must be free.
void readmit(work& txn, queue_state& queue, stored_message stored);

// ---- changing: the caller finishes with save() ----------------------------------------------------------------------

/// Hides the message by a claim or a delay. no_instant makes it visible. This ends a wait for parts.
void set_hide(work& txn, queue_state& queue, held& loaded, instant until, bool by_claim);
/// Delays a message that has a parent_link, which then waits for its parts.
void hide_for_parts(work& txn, queue_state& queue, held& loaded, instant until);
/// Sets the end of its ttl, which a claim may outlive. no_instant = never.
void set_expiry(work& txn, queue_state& queue, held& loaded, instant expires);
inline void set_outlives_ttl(work& txn, queue_state& queue, held& loaded, bool outlives) {
  loaded.item().outlives_ttl = outlives;
  set_expiry(txn, queue, loaded, loaded.item().ttl_end());
}
void set_priority(work& txn, queue_state& queue, held& loaded, std::uint8_t priority);
/// Makes the message one that was never claimed. The caller also sets its hide.
void reset_claims(message& item);
void set_last_error(queue_state& queue, held& loaded, job_error failure);
void set_progress(queue_state& queue, held& loaded, const std::string& progress);
void set_release_reason(queue_state& queue, held& loaded, const std::string& reason);
void save(work& txn, queue_state& queue, held& loaded);

// ---- changing: these save the message -------------------------------------------------------------------------------

/// Gives the message the body, attributes, times and origin of `incoming`, and resets its claims. It keeps its id, name
/// and place, unless its group changes: then it goes to the end of the queue. If `incoming` has a `rerun_at`, the
/// message also keeps its claim, and its group must stay.
void replace_message(work& txn, queue_state& queue, held& loaded, message&& incoming);
/// Hides the message without a deadline until it can move to another shard. If it has expired, its name becomes free.
void wait_to_move(work& txn, queue_state& queue, held& loaded);
/// Indexes the message under the queue's new retention. Call it in the order of places.
void reindex_retention(work& txn, queue_state& queue, held& loaded);
/// Indexes the message under the queue's new settings for groups. Call it in the order of places.
void reindex_group(work& txn, queue_state& queue, held& loaded);

// ---- removing -------------------------------------------------------------------------------------------------------

/// The only way for a single message to leave its queue.
void remove_message(work& txn, queue_state& queue, const held& loaded, removal_reason reason);

// ---- the fresh part -------------------------------------------------------------------------------------------------

/// Records that no message remains at or below this place, so that later scans need not pass the deleted keys.
void advance_first(queue_state& queue, place removed);
/// Extends the fresh part over a whole queue without groups, and erases the ready keys that this makes redundant. False
/// if the budget ran out first.
[[nodiscard]] bool reset_fresh_part(work& txn, queue_state& queue);

} // namespace burrow::queue
