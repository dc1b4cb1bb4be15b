// The owner of tallies and of the records of their parts (commands/parts/README.md). A part's record changes in the
// entry in which its message enters or leaves the queue, so the counters always equal the records.
//
// Check txn.ok() after each function.
#pragma once

#include "cluster/queue/records/part_records.hpp"
#include "cluster/queue/records/work.hpp"

namespace burrow::queue {

/// What a tally without parts counts towards its account.
inline constexpr std::uint64_t tally_fixed_bytes = 256;

struct loaded_tally {
  parts_key key{};
  tally_record record{};
  std::optional<std::string> stored{}; ///< nothing = it is new
  std::uint64_t counted_bytes = 0;     ///< in the queue's record
};

/// Decodes a tally. If the queue was purged since it was stored, its live parts count as failed.
[[nodiscard]] loaded_tally hold_tally(const queue_record& queue, const parts_key& name, std::string stored);
[[nodiscard]] std::optional<loaded_tally> read_tally(work& txn, const queue_state& queue, const parts_key& name);
/// Does nothing if the tally is unchanged.
void save_tally(work& txn, queue_state& queue, loaded_tally& tally);
/// The sweep erases its records later, and deletes its live parts (commands/parts/tally_upkeep.hpp).
void erase_tally(work& txn, queue_state& queue, const loaded_tally& tally);
/// The queue of an erased tally, if this value of a key::sweep key stands for one.
[[nodiscard]] std::optional<queue_ref> queue_of_erased_tally(std::string_view value);

/// Decodes the record of a part. One that a purge has removed is `deleted`.
[[nodiscard]] job_status status_of_part(const queue_record& queue, std::string_view stored);
/// The stored record, or nothing if that part was never sent.
[[nodiscard]] std::optional<std::string> read_part(work& txn, const tally_record& tally, std::uint32_t number);

/// Counts a message that has just entered the queue as live. Its number must be new, or that of a failed part.
void add_part(work& txn, queue_state& queue, const part_link& link, const message_id& id);
/// For a message with a part_link that is about to enter a queue by a move: makes it live again if it is a failed part
/// of that queue, and otherwise an ordinary job.
void resume_part(work& txn, queue_state& queue, message& item);
/// The ending of a live part, which the caller may complete.
[[nodiscard]] job_status ending_of_part(const work& txn, const message& item, job_state state);
/// Stores the ending of a live part that is about to leave the queue.
void end_part(work& txn, queue_state& queue, const part_link& link, job_status ending);

} // namespace burrow::queue
