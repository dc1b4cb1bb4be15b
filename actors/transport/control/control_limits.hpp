// Limits of the control transport (actors/transport/README.md).
#pragma once

#include "cluster/base/time.hpp"
#include "cluster/codec/wire_limits.hpp"

namespace burrow::limits {

inline constexpr std::size_t control_rate_max = 5000;   ///< messages a second that a peer may send
inline constexpr std::size_t control_backlog_max = 256; ///< messages that wait for a peer's credit
inline constexpr std::size_t control_backlog_bytes_max = 1 * mib;

inline constexpr duration control_connect_time_max{500};                     ///< for each address of a peer
inline constexpr duration control_handshake_time_max{3'000};                 ///< of TLS, on both sides
inline constexpr std::size_t control_handshakes_max = 2 * cluster_nodes_max; ///< incoming, at once
/// Dials at once, and further ones to peers whose last dial timed out. In a cluster of six, no dial waits for a slot.
inline constexpr std::size_t control_dials_max = 5, control_slow_dials_max = 5;

static_assert(control_backlog_bytes_max >= control_message_bytes_max);

} // namespace burrow::limits
