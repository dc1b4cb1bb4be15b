// Reads messages from the state. A running change of retention is in force before it has rewritten every message, so
// these functions apply it to what they return.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <optional>
#include <string>

namespace burrow::queue {

/// A message that was loaded in order to be changed. indexes/backlog.hpp writes it back.
struct held {
  stored_message now;
  std::string stored;                  ///< its bytes in the view; empty = it is new
  std::optional<instant> old_expiry{}; ///< under which it is still indexed, if that differs from its expiry
  [[nodiscard]] instant indexed_expiry() const { return old_expiry.value_or(now.item.expires); }
  [[nodiscard]] message& item() { return now.item; }
  [[nodiscard]] const message& item() const { return now.item; }
};

/// Decodes a message. The result is never empty: it is an optional so that callers need not move it into one.
[[nodiscard]] std::optional<held> hold(const queue_record& record, place at, std::string stored);
/// The message at this place, even if it has expired. Check txn.ok() if there is none.
[[nodiscard]] std::optional<held> read(work& txn, const queue_state& queue, place at);
/// The message that has this name, even if it has expired.
[[nodiscard]] std::optional<held> find_by_name(work& txn, const queue_state& queue, std::string_view name);
/// The message that has this internal id, even if it has a name or has expired.
[[nodiscard]] std::optional<held> find_by_internal_id(work& txn, const queue_state& queue, const message_id& id);
/// Requests the first keys that it needs. This works after a failed read too, so that many messages load together.
void request_message(work& txn, const queue_state& queue, const message_id& id);
/// The message without a name that has this id, even if it has expired.
[[nodiscard]] std::optional<held> find_by_id(work& txn, const queue_state& queue, const message_id& id);
/// Updates a message in memory, if the change has not reached it yet.
void apply_retention(const retention_change& change, stored_message& stored);

/// Whether the message has not been dead-lettered too often already.
[[nodiscard]] inline bool may_be_dead_lettered(const message& item) {
  return !item.dead_letter || item.dead_letter->hops < limits::dead_letter_hops_max;
}
/// Whether the message was replaced under its claim, and starts again when that ends.
[[nodiscard]] inline bool is_replaced(const message& item) { return item.rerun_at != no_instant; }
/// Whether the message is under the last claim that the queue's dead-letter rule allows, or was given up.
[[nodiscard]] inline bool is_doomed(const queue_record& record, const message& item) {
  const auto& rule = record.rules.dead_letter;
  const bool is_given_up = item.rejected || item.lateness == late_retry::given_up;
  const bool is_last =
      rule ? item.claims >= rule->max_claims || is_given_up : item.rejected && !record.rejections.queue.empty();
  return is_last && item.claimed && may_be_dead_lettered(item) && !is_replaced(item);
}
/// When a hidden message can be taken if its hide runs out: then, after its back-off, or when its replacement is due.
/// The result does not depend on when the deadline is processed.
[[nodiscard]] instant visible_from(const queue_record& record, const message& item);
/// Whether takes and lists see the message: its hide and any back-off are over, and it is not waiting to move.
[[nodiscard]] inline bool shows(const queue_record& record, const message& item, instant now) {
  return item.is_visible(now) &&
         (item.hidden_until == no_instant || (!is_doomed(record, item) && visible_from(record, item) <= now));
}

} // namespace burrow::queue
