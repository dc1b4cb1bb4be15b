// Limits of HTTP requests and connections (native.md sections 14, 15).
#pragma once

#include "cluster/base/limits.hpp"

namespace burrow::limits {

inline constexpr std::size_t http_head_bytes_max = 32 * kib;
inline constexpr std::size_t http_fields_max = 128;
inline constexpr std::size_t http_json_bytes_max = 8 * mib;
inline constexpr std::size_t http_raw_overhead_bytes = 64 * kib;
inline constexpr std::size_t http_buffered_bytes_max = 256 * mib; ///< all connections of a node together
inline constexpr std::size_t http_uncharged_bytes = 16 * kib;     ///< of each request, taken even beyond that
inline constexpr std::size_t http_connections_max = 20'000;
inline constexpr std::size_t http_pipeline_max = 64;
inline constexpr duration http_head_time_max = 10s, http_body_pause_max = 10s, http_body_time_max = 120s;
inline constexpr duration http_write_time_max = 10s;
inline constexpr duration http_wait_max = 120s;
inline constexpr duration stream_comment_every = 15s;
inline constexpr std::size_t json_depth_max = 128;
inline constexpr std::size_t settings_bytes_max = 64 * kib; ///< of a request for a queue's settings

// An entry must hold the largest request with its envelope.
static_assert(entry_bytes_max >= body_bytes_max + http_raw_overhead_bytes);
static_assert(entry_bytes_max >= 2 * http_json_bytes_max); // base64 shrinks, but strings may expand on escaping

} // namespace burrow::limits
