// Limits of a replica, its caches and the log writer (cluster/README.md rules 8, 10, 12).
#pragma once

#include "cluster/raft/raft_limits.hpp"

namespace burrow::limits {

// Commands.
inline constexpr std::size_t inflight_entries_max = 1000;
inline constexpr std::size_t inflight_bytes_max = 32 * mib;
/// Of a shard, not yet in an entry. A tenant may use half, which holds the wide windows of many queues.
inline constexpr std::size_t waiting_commands_max = 65'536, waiting_bytes_max = 96 * mib;
inline constexpr std::size_t flight_commands_max = 4096;       ///< of a shard, in entries not yet applied
inline constexpr std::size_t entry_joined_bytes_max = 1 * mib; ///< commands joined; a larger one stands alone
inline constexpr std::size_t rated_queues_max = 16'384;        ///< of a shard, with anything in the last minute

// Reads of a shard (reads.hpp).
inline constexpr std::size_t questions_waiting_max = 65'536; ///< a tenant may use half
inline constexpr std::size_t body_reads_waiting_max = 4096;
inline constexpr std::size_t read_turn_pairs_max = 8192; ///< a few milliseconds; the last read of a turn may pass it
/// Reads that have pairs loaded for them. A search can have 10 000.
inline constexpr std::size_t questions_loading_max = 64, tenant_questions_loading_max = 32,
                             tenant_pages_loading_max = 4;
/// A tenant's bodies that are with the reader. One more response may pass it.
inline constexpr std::size_t tenant_body_load_bytes_max = 4 * mib;

// Caches.
inline constexpr std::size_t body_cache_bytes_max = 4 * mib;    ///< of a busy shard: bodies of its last entries
inline constexpr std::size_t scan_cache_bytes_max = 1 * mib;    ///< of a busy shard: records that its takes come to
inline constexpr std::size_t recent_values_bytes_max = 4 * mib; ///< of a busy shard: records that its entries ask for
inline constexpr std::size_t shard_cache_bytes_max =
    body_cache_bytes_max + scan_cache_bytes_max + recent_values_bytes_max;

// The log and its writer.
inline constexpr std::size_t writer_batch_bytes_max = 8 * mib; ///< or one entry
inline constexpr std::size_t writer_batch_entries_max = 4096;
inline constexpr std::size_t writer_shard_bytes_max = 32 * mib;
inline constexpr std::size_t writer_queued_bytes_max = 128 * mib;
inline constexpr std::size_t overlay_bytes_max = 8 * mib;
inline constexpr std::size_t log_kept_bytes_max = 256 * mib;     ///< of a shard, for followers that are behind
inline constexpr std::size_t apply_backlog_bytes_max = 32 * mib; ///< of a follower: committed and not applied
inline constexpr duration delta_delay_max = 50ms;
inline constexpr duration tick = 50ms;

// A follower that is behind is sent what is read back from the disk. Clients come first, so that goes in small pieces.
inline constexpr std::size_t catch_up_read_bytes = 256 * kib;   ///< of entries with bodies at a time, or one entry
inline constexpr std::size_t catch_up_node_bytes_max = 4 * mib; ///< by all followers of a node's shards together
inline constexpr std::size_t install_chunk_bytes = 256 * kib;   ///< or one pair
inline constexpr std::size_t install_window_bytes = 6 * mib;    ///< in flight or unwritten: the full rate up to 45 ms
inline constexpr std::size_t install_bytes_per_s = 128 * mib;   ///< of one install, so that it starves nobody
inline constexpr std::size_t install_sessions_max = 2;          ///< of a shard at a time
inline constexpr duration install_silence_max = 10s;

// Moves (cluster/README.md rule 19).
inline constexpr std::size_t moves_held_replies_max = 4096;    ///< of a shard: requests that wait for their moves
inline constexpr std::size_t move_batches_max = 4;             ///< with one target at a time
inline constexpr std::size_t moves_flight_bytes_max = 4 * mib; ///< of bodies, from one shard, or one batch more
inline constexpr duration move_answer_max = 1s;                ///< a request that causes a move waits for it, no longer
inline constexpr duration move_resend_min = 50ms, move_resend_max = 1s;
inline constexpr duration move_patience = 500ms; ///< without an answer it is sent again

// Every buffer must hold an entry.
static_assert(inflight_bytes_max >= entry_bytes_max);
static_assert(writer_shard_bytes_max >= entry_bytes_max);
static_assert(writer_queued_bytes_max >= writer_shard_bytes_max);
static_assert(apply_backlog_bytes_max >= raft_inflight_bytes_max && apply_backlog_bytes_max >= entry_bytes_max);
static_assert(catch_up_read_bytes <= raft_message_bytes_max && catch_up_read_bytes <= catch_up_follower_bytes_max);
static_assert(catch_up_follower_bytes_max <= catch_up_node_bytes_max);

} // namespace burrow::limits
