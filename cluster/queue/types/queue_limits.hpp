// Limits of what clients can send to a queue, and the defaults that go with them.
#pragma once

#include "cluster/base/limits.hpp"

namespace burrow::limits {

// Messages (native.md sections 2.2, 3, 5.4).
inline constexpr std::size_t meta_count_max = 16;
inline constexpr std::size_t meta_name_bytes_max = 64;
inline constexpr std::size_t meta_bytes_max = 4096;
inline constexpr std::size_t content_type_bytes_max = 255;
inline constexpr std::size_t tracestate_bytes_max = 512;
inline constexpr std::size_t idempotency_key_bytes_max = 255;
inline constexpr std::size_t producer_bytes_max = 64;
inline constexpr std::uint64_t sequence_max = ~std::uint64_t{0} >> 1;
inline constexpr std::int64_t ttl_s_max = 315'360'000;
inline constexpr std::int64_t hide_s_max = 1'209'600;
inline constexpr std::int64_t delay_s_max = 31'622'400; ///< of an insert: 366 days
/// The longest delay of SQS. Up to this, the ttl runs during the delay, as on Amazon.
inline constexpr duration short_delay_max = std::chrono::minutes(15);
inline constexpr std::int64_t default_ttl_s = 345'600;
inline constexpr std::uint64_t claimed_default_max = 120'000;
inline constexpr std::size_t body_default_max = 1 * mib;
inline constexpr std::size_t dedupe_id_bytes_max = 128;

// Settings of a queue (native.md section 11).
inline constexpr std::size_t labels_max = 32;
inline constexpr std::size_t label_name_bytes_max = 64;
inline constexpr std::size_t label_bytes_max = 255;
inline constexpr std::uint8_t priorities_max = 10;
inline constexpr std::uint8_t partitions_max = 64;
inline constexpr std::int64_t dedupe_window_s_max = 86'400;
inline constexpr std::int64_t dedupe_window_default_s = 600;

// Lists and batches.
inline constexpr std::size_t batch_entries_max = 100;
inline constexpr std::size_t list_items_max = 1000;
inline constexpr std::size_t list_bytes_max = 8 * mib;
inline constexpr std::size_t meta_scan_messages_max = 10'000;
inline constexpr std::size_t undo_places_max = claimed_default_max; ///< remembered of one claim in several steps

// Dead letters and redrives (native.md section 12).
inline constexpr std::size_t dead_letter_hops_max = 8;
inline constexpr std::uint16_t dead_letter_claims_max = 1000; ///< of a rule's max_claims
inline constexpr std::size_t redrive_ids_max = 1000;
inline constexpr std::uint32_t redrive_rate_max = 1'000'000; ///< messages a second

} // namespace burrow::limits
