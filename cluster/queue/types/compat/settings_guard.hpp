// An insert or take that a gateway built from settings it read earlier, and that must not run if they are gone. An SQS
// queue exists only while it has settings, so the check has to be in the log to be ordered with a deletion.
//
// The condition is carried in `request_hash`, which is compared only for a client's idempotency key. Nodes of 0.1.0
// store and forward that member unchanged, whereas they refuse a log entry with an unknown field. A gateway can
// therefore always set it; a shard ignores it before `version_settings_guard`.
#pragma once

#include "cluster/base/ids.hpp"

#include <cstdint>

namespace burrow::queue {

/// A guarded insert or take fails with queue_not_found unless the queue has the required settings.
inline constexpr std::uint16_t version_settings_guard = 5;

inline constexpr std::uint64_t settings_guard_tag = 0x73657474696E6773;    ///< "settings"
inline constexpr std::uint64_t incarnation_guard_tag = 0x696E6361726E6174; ///< "incarnat"

/// The `request_hash` of a command that requires this revision of the settings.
[[nodiscard]] constexpr hash128 settings_guard(std::uint64_t revision) { return {settings_guard_tag, revision}; }
/// The `request_hash` of a command that requires only that the queue was not deleted since it had this revision.
[[nodiscard]] constexpr hash128 incarnation_guard(std::uint64_t revision) { return {incarnation_guard_tag, revision}; }

/// Whether the command may run on a queue whose settings have this revision (0 = it has none) and began with `first`.
template <class Command>
[[nodiscard]] constexpr bool accepts_settings(const Command& what, std::uint64_t revision, std::uint64_t first) {
  if constexpr (requires { what.request_hash; }) {
    const hash128& guard = what.request_hash;
    if (guard.high == incarnation_guard_tag) return revision != 0 && first <= guard.low;
    return guard.high != settings_guard_tag || (revision != 0 && guard.low == revision);
  } else {
    return true;
  }
}

} // namespace burrow::queue
