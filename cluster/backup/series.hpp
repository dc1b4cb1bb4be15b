// Which backups in a target are this cluster's own.
//
// A copy of a data directory keeps the cluster's id and its registry. If it used the same names as the original, each
// would delete the other's backups. So names contain the id of a series instead. That is the cluster's id at first, and
// a cluster that finds itself to be a copy starts a series with a random id.
#pragma once

#include "cluster/backup/manifest.hpp"

#include <map>

namespace burrow::backup {

inline constexpr const char* series_key = "backup/series"; ///< a `series_record`
inline constexpr const char* sealed_key = "backup/sealed"; ///< the text of `sealed_ids`

/// The ids of the latest backups that this cluster has created, one per line, newest first. They are rolled back with
/// the data if a disk image is restored.
struct sealed_ids {
  std::string text;

  /// Also true for an id that is too old to be in the list.
  [[nodiscard]] bool covers(std::string_view id) const;
  [[nodiscard]] sealed_ids with(const std::string& id) const;
};

/// What changes when a node's data directory is copied.
struct directory_identity {
  std::uint64_t fingerprint = 0;
  instant created = no_instant; ///< if the file system records it
};
/// A node whose version cannot report its directory has no value.
using directory_identities = std::map<node_id, std::optional<directory_identity>>;

struct series_record {
  hash128 cluster, series;
  std::map<node_id, std::uint64_t> fingerprints{}; ///< of the nodes that took part in the latest backup
  bool operator==(const series_record&) const = default;
};

[[nodiscard]] std::string encode(const series_record& value);
[[nodiscard]] std::optional<series_record> decode_series_record(std::string_view bytes);

struct series_evidence {
  hash128 cluster;
  std::optional<series_record> stored;
  sealed_ids sealed;
  instant last_backup = no_instant; ///< decides for a cluster whose backups predate the record
  directory_identities directories;
};

/// The record for the next backup, which goes to a target with these objects. Its series is `unused_id` if the nodes
/// run on copies of their directories, or if the target's latest backup of the series was created by somebody else.
[[nodiscard]] series_record choose_series(const series_evidence& evidence, const listing& existing,
                                          const hash128& unused_id);

} // namespace burrow::backup
