// How a message leaves its queue for another: when a dead-letter rule sends it, and how it waits for room to move
// (cluster/README.md rule 19). departure.*, receiving.* and completion.cpp are the steps of a move between shards.
#pragma once

#include "cluster/queue/commands/arrivals/destination.hpp"
#include "cluster/queue/commands/moves/departure.hpp"
#include "cluster/queue/indexes/backlog.hpp"
#include "cluster/queue/records/move_records.hpp"

#include <optional>

namespace burrow::queue {

enum class dead_letter_cause : std::uint8_t { max_claims, expired, max_backlog, rejected };

/// Whether a doomed message is dead-lettered as soon as its claim ends. Under an SQS rule it becomes visible instead.
[[nodiscard]] bool leaves_when_released(work& w, const queue_record& q, const message& m);
/// Whether the queue has a rule that can move the message now. Check txn.ok() if not.
[[nodiscard]] bool can_send_off(work& txn, const queue_state& queue, const message& item);
/// Likewise for the outcome `reject`. Without a rule, it stores the default target in the queue's record.
[[nodiscard]] bool prepare_rejection(work& txn, queue_state& queue, const message& item, const settle& command);
/// Whether an SQS rule makes the next claim dead-letter it. Check w.ok().
[[nodiscard]] bool is_spent(work& w, const queue_state& q, const held& h);

/// Sends a message away by the queue's rule, which applies to it. Afterwards it is not in the queue any more, or in
/// line. What it has become if another shard has to be told: it is on its way, or has no number yet.
std::optional<move_key> send_off(work& w, queue_state& q, held& h, dead_letter_cause why);
/// The same for a message that must not wait to move. False if there is no room; then nothing has changed.
[[nodiscard]] bool try_send_off(work& txn, queue_state& queue, held& loaded, dead_letter_cause why);
enum class drain_result : std::uint8_t { empty, out_of_budget, no_room };
/// Sends every message away by the queue's rule, as if it had expired, until the budget is down to `floor`.
[[nodiscard]] drain_result dead_letter_all(work& txn, queue_state& queue, std::size_t floor);
/// Its ttl has run out, and it was met: it goes, or moves if the rule says so.
void expire(work& w, queue_state& q, held& h);

/// The message gets the target's retention, or else `fallback`, counted from its arrival.
void restart_ttl(moved_message& m, duration fallback);

/// Moves a message and its body to another queue along a route from route_move(). On this shard that happens at once.
/// For another shard, has_room() must hold.
std::optional<move_key> move_on(work& txn, queue_state& source, const held& loaded, moved_message moved,
                                const move_route& route, task_id task);
/// Lets messages in line leave, or come back if no rule sends them any more, as far as room and work bound go, at most
/// `messages_max` of them.
void advance_lines(work& w, std::size_t messages_max);

/// Whether the back-off after a claim that has run out does not fit into the ttl.
[[nodiscard]] bool is_back_off_late(const queue_record& queue, const message& item);

} // namespace burrow::queue
