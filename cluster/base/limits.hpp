// Units, and the few limits that storage, the log and the queue machine all depend on. Most of the tree includes this
// file, so every other limit is in a *_limits.hpp of the layer that uses it, or beside the type that it limits.
// A quota or setting may be lower than a limit, never higher. Sizes are bytes.
#pragma once

#include "cluster/base/time.hpp"

#include <cstddef>
#include <cstdint>

namespace burrow::limits {

using namespace std::chrono_literals;
inline constexpr std::size_t kib = 1024, mib = 1024 * kib, gib = 1024 * mib;

inline constexpr std::size_t name_bytes_max = 255;
inline constexpr std::size_t body_bytes_max = 16 * mib;
inline constexpr std::size_t entry_bytes_max = 18 * mib; ///< a command with all its bodies
inline constexpr std::size_t registry_value_bytes_max = 64 * kib; ///< of a value in shard 0's registry
inline constexpr std::uint16_t shards_max = 1024;

} // namespace burrow::limits
