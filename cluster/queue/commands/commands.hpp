// What each command that names a queue does, in terms of backlog, claims, sweep and quota. One function a command;
// after each of them w.ok() says whether its reply counts.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

[[nodiscard]] insert_reply run(work& w, queue_state& q, const insert& what);
[[nodiscard]] take_reply run(work& w, queue_state& q, const take& what);
[[nodiscard]] targets_reply run(work& w, queue_state& q, const change& what);
[[nodiscard]] targets_reply run(work& w, queue_state& q, const remove& what);
[[nodiscard]] targets_reply run(work& txn, queue_state& queue, const settle& command);
[[nodiscard]] targets_reply run(work& w, queue_state& q, const renew& what);
[[nodiscard]] done_reply run(work& txn, queue_state& queue, const retry_jobs& command);
[[nodiscard]] done_reply run(work& txn, queue_state& queue, const erase_job& command);
[[nodiscard]] done_reply run(work& txn, queue_state& queue, const seal_parts& command);
[[nodiscard]] purge_reply run(work& w, queue_state& q, const purge& what);
[[nodiscard]] done_reply run(work& w, queue_state& q, const unclaim& what);
[[nodiscard]] settings_reply run(work& w, queue_state& q, const configure& what);
[[nodiscard]] task_reply run(work& w, queue_state& q, const redrive& what);
[[nodiscard]] task_reply run(work& w, queue_state& q, const cancel_task& what);
[[nodiscard]] task_reply run(work& w, queue_state& q, const redrive_step& what);
// Commands of the whole shard.
[[nodiscard]] arrive_reply run(work& w, const arrive& what);
[[nodiscard]] done_reply run(work& w, const left& what);
[[nodiscard]] done_reply run(work& w, const hold_arrivals& what);
[[nodiscard]] done_reply run(work& txn, const begin_life& request);
[[nodiscard]] done_reply run(work& txn, const clock& request);
[[nodiscard]] done_reply run(work& txn, const registry_put& put);
[[nodiscard]] done_reply run(work& txn, const set_version& request);
[[nodiscard]] done_reply run(work& txn, const report_parts& command);
[[nodiscard]] done_reply run(work& txn, const revise_tallies& command);

/// Runs a query. The caller discards the draft.
[[nodiscard]] answer run_query(work& txn, const query& request);
/// The budget that it needs.
[[nodiscard]] std::size_t budget_of(const query& request);

/// Nothing refers to the body that came with this item. One that was refused beforehand came with none, and the number
/// that it has is another's.
void not_stored(work& w, const insert_item& item);

/// Whether the purge leaves this queue alone because it has settings.
[[nodiscard]] bool is_spared(work& w, const queue_state& q, const purge& what);

/// Deletes the queue's messages, tasks and settings. Check w.ok().
void delete_queue(work& w, queue_state& q);

/// Whether the way that groups are served can change to `next` now. Errors: invalid_settings, busy.
[[nodiscard]] errc check_groups(work& w, const queue_record& q, const queue_rules& next);
/// Puts settings into force. The caller sets their revision. Check w.ok().
void store_settings(work& w, queue_state& q, const settings& next);

/// All settings of the queue, those that no request on messages needs included.
[[nodiscard]] settings settings_of(work& w, const queue_state& q);

/// Where a list or take begins: only places in [from, to), in the order of a take at this priority only; what has a
/// lower one follows whole.
struct place_range {
  place from;
  place to;
  std::uint8_t priority = limits::priorities_max - 1;
};
[[nodiscard]] place_range range_of(work& w, queue_state& q, const position& at, bool lifo);

/// The order of a take, and whether the queue lets it begin. Errors: queue_paused, is_topic, invalid_cursor.
struct taking_order {
  errc problem = errc::ok;
  bool lifo = false, by_priority = false;
};
[[nodiscard]] taking_order order_of(work& w, const queue_record& q, take_action what, take_order asked,
                                    const position& from);

/// Sets `visible_left`, `rate_wait` and `groups`.
void note_what_is_left(take_reply& out, const queue_record& queue, instant now);

/// The message as it will be once a hide that has run out is processed. One that waits to move stays hidden.
[[nodiscard]] message as_seen(const queue_record& q, message&& m, instant now);
/// The same in place, which saves a move of each message that is taken or acknowledged.
void update_as_seen(const queue_record& q, message& m, instant now);

} // namespace burrow::queue
