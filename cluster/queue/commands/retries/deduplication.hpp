// Ids of messages that are stored once (once_in): which ones a queue knows, and the first message of each. They go by
// the time and the order of the log, so a change of leader forgets none. They count neither to the tenant's bytes nor
// to the bound of idempotency keys.
#pragma once

#include "cluster/queue/records/work.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow::queue {

/// What is known of the id of an item that is stored once.
struct known_id {
  std::string rest;                   ///< of its state key
  std::string stored;                 ///< its bytes in the state; empty = none
  std::optional<remembered_id> first; ///< the message that came before, if the id still counts
};
/// Check w.ok().
[[nodiscard]] known_id look_up_id(work& w, queue_state& q, const insert_item& item);
/// It was stored at this place; counts from now on.
void note_id(work& w, queue_state& q, const known_id& id, place at, duration window);
/// The ids that one command has noted, so that they are removed together.
void note_ids_due(work& w, const queue_state& q, const std::vector<std::string>& ids, duration window);
/// None of those that the queue knows counts any more.
void forget_ids(work& w, queue_state& q);
/// False if the queue stores no ids, or only forgotten ones.
[[nodiscard]] bool has_ids_in_force(const memory_record& memory);
/// Removes those of a list whose time is over. Not those that were used anew since: another list has them.
void remove_ids(work& w, queue_state& q, std::string_view list);

} // namespace burrow::queue
