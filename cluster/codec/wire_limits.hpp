// Limits of the messages between nodes. Decoders refuse anything larger.
#pragma once

#include "cluster/membership/membership_limits.hpp"
#include "cluster/placement/placement_limits.hpp"
#include "cluster/raft/raft_limits.hpp"

namespace burrow::limits {

// Replication and forwarding.
inline constexpr std::size_t peer_message_bytes_max = entry_bytes_max + 1 * mib; ///< one entry or body, and around
inline constexpr std::size_t peer_entries_max = raft_message_bytes_max / 32;     ///< of an append
inline constexpr std::size_t forward_frame_bytes_max = peer_message_bytes_max;
inline constexpr std::size_t http_target_bytes_max = 8 * kib;

// Placement.
inline constexpr std::size_t refusal_bytes_max = 512;
inline constexpr std::size_t admin_message_bytes_max = 512 * kib;

// Membership.
inline constexpr std::size_t member_name_bytes_max = 64;     ///< of a node, of a zone
inline constexpr std::size_t member_address_bytes_max = 260; ///< a host name of DNS and a port
inline constexpr std::size_t member_version_bytes_max = 64;
inline constexpr std::size_t member_bytes_max = 3 * member_address_bytes_max + 2 * member_name_bytes_max +
                                                member_version_bytes_max + 148; ///< written down, numbers included

// The control transport.
inline constexpr std::size_t control_message_bytes_max = 256 * kib;
inline constexpr std::size_t control_order_bytes_max = 192 * kib; ///< of placement, in one message
inline constexpr std::size_t control_credit = 64; ///< messages under way to one peer, before it has said more

static_assert(forward_frame_bytes_max > entry_bytes_max);
static_assert(admin_message_bytes_max >= // the map and all entries
              registry_value_bytes_max + node_entries_max * (2 * node_name_bytes_max + 3 * address_bytes_max + 128));
static_assert(exchange_part_max * member_bytes_max + kib <= control_message_bytes_max);
static_assert(control_order_bytes_max + kib <= control_message_bytes_max);

} // namespace burrow::limits
