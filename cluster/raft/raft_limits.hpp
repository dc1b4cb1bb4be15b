// Limits of a Raft group and of what its leader sends.
#pragma once

#include "cluster/base/limits.hpp"

namespace burrow::limits {

inline constexpr std::size_t raft_members_max = 16;            ///< of a group, both halves of a change together
inline constexpr std::size_t log_entries_kept = 1000;          ///< of a group of one, and between state-hash marks
inline constexpr std::size_t raft_message_bytes_max = 1 * mib; ///< of an append, unless one entry is larger
inline constexpr std::size_t raft_inflight_messages_max = 256; ///< appends to one follower, not yet acknowledged
inline constexpr std::size_t raft_inflight_bytes_max = 8 * mib;
inline constexpr std::size_t catch_up_follower_bytes_max = 1 * mib; ///< not yet acknowledged by one follower

static_assert(raft_inflight_bytes_max >= raft_message_bytes_max);
static_assert(catch_up_follower_bytes_max <= raft_inflight_bytes_max);

} // namespace burrow::limits
