// The small files in which a data directory keeps what it knows of its cluster, besides the store.
#pragma once

#include "cluster/placement/join.hpp"
#include "node/base/settings/settings.hpp"

#include <optional>
#include <string>
#include <vector>

namespace burrow {

/// What the directory keeps of the cluster besides the store: a map as old as it may be, so that a node that starts
/// knows whom to talk to. Not there: this node is a cluster of one, or has none yet.
inline constexpr const char* cluster_file = "CLUSTER";
/// A directory with it belonged to a node that left its cluster for good (burrow node leave): it starts no more.
inline constexpr const char* left_file = "LEFT";
/// Errors: corrupt, io_failed. No value: there is none.
[[nodiscard]] result<std::optional<placement::map_order>> read_cluster_file(const std::string& directory);
[[nodiscard]] result<void> write_cluster_file(const std::string& directory, const placement::map_order& what);

/// What this node says of itself to others.
[[nodiscard]] placement::node_entry own_entry(const settings& with, node_id self);

/// Exists from a restore until the node first serves clients (node/server/join_watch.hpp).
inline constexpr const char* restored_file = "RESTORED";
/// Is there while a directory is being recovered, and says what it held before: no node starts on a half.
inline constexpr const char* recovering_file = "RECOVERING";
/// A line for each cluster that this directory's node has survived: its id, when, and why. Nodes of it are told so.
inline constexpr const char* recovered_file = "RECOVERED";
struct outlived_cluster {
  hash128 cluster;
  std::string when, reason;
};
/// Oldest first. Errors: corrupt, io_failed.
[[nodiscard]] result<std::vector<outlived_cluster>> outlived_clusters(const std::string& directory);

inline constexpr const char* cluster_file_remedy =
    "Replace it with the file of that name from a running node of this cluster. If the cluster has never had another "
    "node, remove it";

} // namespace burrow
