// Limits of the cluster's map and its list of nodes (cluster/README.md rule 16).
#pragma once

#include "cluster/base/limits.hpp"

namespace burrow::limits {

inline constexpr std::size_t cluster_nodes_max = 64;   ///< that are not gone
inline constexpr std::size_t node_entries_max = 256;   ///< gone ones included: their names and ids are remembered
inline constexpr std::size_t node_name_bytes_max = 64; ///< of a node or zone
inline constexpr std::size_t address_bytes_max = 255;
inline constexpr std::size_t version_bytes_max = 64;
inline constexpr std::size_t bootstrap_nodes_max = 16; ///< of --bootstrap-expect

static_assert(cluster_nodes_max <= node_entries_max && bootstrap_nodes_max <= cluster_nodes_max);

} // namespace burrow::limits
