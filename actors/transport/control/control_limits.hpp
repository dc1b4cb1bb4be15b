// Limits of the control transport for each peer (actors/README.md, "Bounds").
#pragma once

#include "cluster/codec/wire_limits.hpp"

namespace burrow::limits {

inline constexpr std::size_t control_rate_max = 5000;   ///< messages a second that a peer may send
inline constexpr std::size_t control_backlog_max = 256; ///< messages that wait for a peer's credit
inline constexpr std::size_t control_backlog_bytes_max = 1 * mib;

static_assert(control_backlog_bytes_max >= control_message_bytes_max);

} // namespace burrow::limits
