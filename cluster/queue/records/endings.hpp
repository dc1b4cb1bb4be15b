// The endings of jobs, in a queue with keep_finished. An ending is written by the entry in which its message can no
// longer be found, and erased by the entry in which another message takes its id. README.md has the invariants.
//
// Commands only list these changes, and store_endings() applies them when the entry finishes. So removing a message
// cannot fail for a missing key, and an entry loads all the keys that it lacks in one round.
#pragma once

#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// The members that a live job and its ending have in common.
[[nodiscard]] job_status status_of(const message& job, job_state state);

// ---- changes; they do nothing in a queue without the setting --------------------------------------------------------

/// Returns the ending, which the caller may complete before the next change, or null if none is kept. If the message
/// has lost its id earlier, this acts like correct_ending().
job_status* note_ending(work& txn, queue_state& queue, const stored_message& job, job_state state);
/// For a job whose move did not go as its ending says. It never affects a later job with that id.
void correct_ending(work& txn, queue_state& queue, const message& job, job_state state);
/// A message with this id has entered the queue.
void erase_ending(queue_state& queue, const message& job);
/// The same on request.
void erase_ending(queue_state& queue, std::string id);
/// Adds the time to the ending that was noted last.
void add_running_time(queue_state& queue, std::optional<duration> running);
/// Adds the result to the ending that was noted last. Returns false if it is left out. Check txn.ok().
[[nodiscard]] bool add_result(work& txn, queue_state& queue, const settle_target& report, const defaults& account);

/// Applies the listed changes at the end of an entry, enforces the limit of bytes and schedules the sweep.
void store_endings(work& txn, queue_state& queue);
/// Call it after every change of the queue's rules.
void adapt_endings(work& txn, queue_state& queue, const queue_rules& before);
/// Adds the effect jobs_ended, if this entry needs it.
void report_endings(queue_state& queue, std::vector<effect>& effects);

// ---- reads ----------------------------------------------------------------------------------------------------------

/// It includes the changes that this entry has listed. Nothing if there is none, or if it is too old. Check txn.ok().
[[nodiscard]] std::optional<job_status> find_ending(work& txn, const queue_state& queue, std::string_view id);
[[nodiscard]] ending_totals totals_of_endings(const queue_record& queue, instant now);

// ---- the sweep ------------------------------------------------------------------------------------------------------

/// Whether this value of a key::due or key::sweep key stands for endings.
[[nodiscard]] bool is_about_endings(std::string_view value);
/// Erases the endings that are too old or over the limit, until the budget is down to `floor`. False if some remain.
[[nodiscard]] bool expire_endings(work& txn, std::string_view deadline_value, std::size_t floor);
/// Erases endings that their queue has forgotten, as far as the budget allows. False if some remain.
[[nodiscard]] bool sweep_endings(work& txn, queue_number number);

} // namespace burrow::queue
