// Limits of a node's actors, and the defaults of the settings that limit a tenant or the node.
#pragma once

#include "cluster/base/limits.hpp"

namespace burrow::limits {

// Tenants.
inline constexpr std::size_t waiters_per_tenant_max = 2000;     ///< tenants share forward_flight_max
inline constexpr std::size_t job_waiters_per_tenant_max = 5000; ///< tenants share forward_lookups_max
inline constexpr std::size_t queues_per_tenant_max = 10'000;
inline constexpr std::uint64_t stored_bytes_per_tenant_max = 10 * gib;
/// The default rate of requests, for the default dedupe window, must fit into the keys of a queue.
inline constexpr std::uint64_t requests_per_tenant_max = 10'000, dedupe_keys_max = 10'000'000;
inline constexpr std::uint64_t dedupe_producers_max = 10'000;

// Shards and their actors.
inline constexpr std::uint16_t shards_default = 64;
/// The default. More lets one account use more nodes, but all accounts pay for it: listings and limit checks read
/// every shard of the account, and its commands are spread over more log entries, each with its own Raft messages.
inline constexpr std::uint16_t shards_per_tenant = 4;
inline constexpr std::size_t readers = 2;             ///< at least; a node with many cores has more
inline constexpr std::size_t pins_per_reader_max = 1; ///< so as many of a node as it has readers
inline constexpr std::size_t drain_inputs_max = 256;

// Disk reserve (cluster/README.md rule 7). These are the defaults on a large volume.
inline constexpr std::uint64_t disk_low_bytes = 1 * gib, disk_stop_bytes = 256 * mib;

static_assert(disk_stop_bytes < disk_low_bytes);

} // namespace burrow::limits
