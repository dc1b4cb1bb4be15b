// Keeps the registry's node entries in step with what the nodes announce through membership.
#pragma once

#include "cluster/placement/shard_map.hpp"

#include <vector>

namespace burrow::placement {

/// The entries with the addresses and program version that each live node announced for its current process.
/// Name, zone and state stay as they are, and so does an entry that would become invalid.
[[nodiscard]] std::vector<node_entry> with_announced(std::vector<node_entry> entries,
                                                     const std::vector<membership::member>& members);

} // namespace burrow::placement
