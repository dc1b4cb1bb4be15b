// Keeps the registry's node entries in step with what the nodes announce through membership.
#pragma once

#include "cluster/placement/shard_map.hpp"

#include <vector>

namespace burrow::placement {

/// The entries with the name, addresses and program version that each live node announced for its current process.
/// Zone and state stay as they are. A name that is in use is ignored, and so is a change that makes an entry invalid.
[[nodiscard]] std::vector<node_entry> with_announced(std::vector<node_entry> entries,
                                                     const std::vector<membership::member>& members);

} // namespace burrow::placement
