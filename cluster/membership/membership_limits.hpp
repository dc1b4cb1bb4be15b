// Limits of membership (actors/README.md, "Bounds").
#pragma once

#include "cluster/base/limits.hpp"

namespace burrow::limits {

inline constexpr std::size_t members_max = 256;        ///< dead and left ones that are still kept among them
inline constexpr std::size_t probe_rumours_max = 4;    ///< that ride on a probe
inline constexpr std::size_t rumours_message_max = 32; ///< in a message of their own
inline constexpr std::size_t exchange_part_max = 64;   ///< members in one message of an exchange
inline constexpr std::size_t rumours_queued_max = 4 * members_max;
inline constexpr std::size_t probes_open_max = 64; ///< of our own, and as many that we relay

static_assert(rumours_message_max <= exchange_part_max && probe_rumours_max <= rumours_message_max);
static_assert(rumours_queued_max >= members_max);

} // namespace burrow::limits
