// Limits of the work and the state of the queue machine.
#pragma once

#include "cluster/queue/types/queue_limits.hpp"

namespace burrow::limits {

// Entries (cluster/README.md rule 10).
inline constexpr std::size_t entry_messages_max = 1000; ///< changed or examined by one entry, all work counted
inline constexpr std::size_t entry_due_max = 200;       ///< of these, due deadlines worked off before any command
inline constexpr std::size_t entry_commands_max = 256;  ///< commands joined into one entry
inline constexpr duration clock_delay_max = 10s;

// Moves and tasks (cluster/README.md rule 19).
inline constexpr std::uint64_t moves_open_max = 4096; ///< messages that are moving from one shard
inline constexpr std::size_t tasks_per_queue_max = 50;
inline constexpr duration task_kept_max = std::chrono::hours(24 * 7); ///< of a queue that has nothing else
inline constexpr std::size_t tasks_driven_max = 64;                   ///< of a shard, at the same time

// What is remembered for retried requests.
inline constexpr std::uint64_t dedupe_ids_max = 10'000'000; ///< of messages that are stored once, in a queue
inline constexpr std::uint64_t dedupe_record_bytes = 256;   ///< what a key or producer costs of stored bytes
inline constexpr duration producer_silence_max = std::chrono::hours(24 * 7);
inline constexpr std::size_t gateway_replies_max = 1024;
inline constexpr std::size_t gateway_reply_bytes_max = 4 * mib;
inline constexpr std::size_t gateways_max = 64;
inline constexpr duration gateway_silence_max = 60s;

static_assert(list_items_max <= entry_messages_max);
static_assert(entry_due_max < entry_messages_max);
static_assert(batch_entries_max <= entry_commands_max);

} // namespace burrow::limits
