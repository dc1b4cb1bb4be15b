// The manifest of a cluster backup, and the names of its objects. The manifest is written last, so a backup without one
// does not exist. It names everything that a restore needs; there is no chain of manifests.
#pragma once

#include "cluster/backup/target.hpp"
#include "cluster/codec/log_records.hpp"
#include "cluster/placement/route.hpp"

#include <optional>
#include <vector>

namespace burrow::backup {

struct object_ref {
  std::uint64_t size = 0;
  hash128 hash;
  bool operator==(const object_ref&) const = default;
};

/// The bodies of the entries `first` to `last` that were alive when it was written. Later backups may share it.
struct body_object {
  log_index first, last;
  object_ref content;
  bool operator==(const body_object&) const = default;
};

struct shard_copy {
  shard_id shard;
  std::uint64_t life = 1;
  codec::applied_record applied;
  std::uint64_t messages = 0, message_bytes = 0; ///< summed over its tenants
  std::vector<object_ref> state{};
  std::vector<body_object> bodies{}; ///< ascending and disjoint
  bool operator==(const shard_copy&) const = default;
};

struct manifest {
  /// Format 1 is the single-node backup (node/offline/backup_manifest.hpp).
  static constexpr std::uint64_t format = 2, format_encrypted = 3;

  std::string id, program;
  std::string key_id; ///< empty unless the objects are encrypted
  hash128 cluster;    ///< the id of its series (series.hpp)
  placement::routing routing;
  instant created;
  std::vector<shard_copy> shards; ///< ascending
  std::vector<shard_id> missing;  ///< shards without a leader, in a partial backup

  /// Returns null if the backup lacks the shard.
  [[nodiscard]] const shard_copy* find(shard_id shard) const;
  /// All objects except the manifest itself.
  [[nodiscard]] listing objects() const;
  /// The names of its objects that the listing lacks, or has with another size.
  [[nodiscard]] std::vector<std::string> absent_from(const listing& present) const;
  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] std::uint64_t messages() const;
};

[[nodiscard]] std::string encode(const manifest& backup);
/// Errors: corrupt; config_invalid if a later version wrote it.
[[nodiscard]] result<manifest> decode_manifest(std::string_view text);

/// Such as `shard 3` or `shards 3, 7`.
[[nodiscard]] std::string shards_text(const std::vector<shard_id>& shards);
/// 32 hexadecimal digits.
[[nodiscard]] std::string hex_of(const hash128& hash);
/// Such as `20261226T031500Z-5f0c19aa`: the time in UTC and the start of the cluster's id. Ids sort by time.
[[nodiscard]] std::string make_id(instant created, const hash128& cluster);
[[nodiscard]] bool is_id(std::string_view text);
/// The part of a valid id that names its cluster.
[[nodiscard]] std::string_view cluster_in(std::string_view id);

[[nodiscard]] std::string manifest_name(std::string_view id);
[[nodiscard]] std::string state_name(std::string_view id, shard_id shard, std::size_t number);
[[nodiscard]] std::string body_name(const hash128& cluster, shard_id shard, const body_object& object);
/// Whether a backup of this cluster could have written an object of this name.
[[nodiscard]] bool belongs_to(const hash128& cluster, std::string_view name);

/// The ids that have a manifest, oldest first; only those of `cluster` if it is given.
[[nodiscard]] std::vector<std::string> backup_ids(const listing& objects, const std::optional<hash128>& cluster = {});
/// Errors: those of the target and of decode_manifest().
[[nodiscard]] result<manifest> load_manifest(target& from, const std::string& id);
/// The backup with this id, or the latest if `id` is empty. Errors: as above; config_invalid if there is none, or if
/// the latest is requested from a target with backups of several clusters.
[[nodiscard]] result<manifest> choose_backup(target& from, const std::string& id);

} // namespace burrow::backup
