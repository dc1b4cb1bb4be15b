// Whether a backup is what was stored: every file by its hash, then the store opened without changing anything, and the
// state and the bodies of every shard compared with their hashes. And a backup made a node's directory again.
#pragma once

#include "cluster/storage/store.hpp"
#include "node/offline/backup_manifest.hpp"

namespace burrow {

struct backup_verdict {
  backup_manifest manifest;
  std::vector<std::string> files;               ///< what is wrong with which file
  std::vector<std::string> shards;              ///< shards that are not whole, and why
  std::vector<std::uint16_t> known;             ///< of these, ones that were out of service when it was made
  [[nodiscard]] bool good() const { return files.empty() && shards.size() == known.size(); }
};

/// Tells how many bytes were read of how many; false ends it.
using backup_progress = std::function<bool(std::uint64_t done, std::uint64_t total)>;

/// Errors: config_invalid (there is no backup), corrupt (its manifest), io_failed, unavailable (ended by `step`).
[[nodiscard]] result<backup_verdict> verify_backup(const std::string& directory, const backup_progress& step);

struct restored_backup {
  backup_manifest manifest;
  codec::node_record identity;       ///< the new one
  std::vector<std::string> damaged;  ///< shards that came as they were: they serve nothing
  std::size_t keys_off = 0;          ///< keys that work once they are enabled
  std::vector<shard_id> unapplied;   ///< shards whose log could not be applied
};
/// Whether the keys of a backup go on working: those that were revoked since would, too.
enum class restored_keys : std::uint8_t { off, on };
struct restore_choices {
  restored_keys keys = restored_keys::off;
  bool restarts_ttl = false; ///< each message and subscription gets its whole ttl again
  bool accepts_loss = false; ///< restore the rest of a damaged cluster backup
};
/// Like read_manifest(), but a format that this version cannot read is config_invalid.
[[nodiscard]] result<backup_manifest> read_restorable_manifest(const std::string& directory);
/// Locks `data`, removes what an unfinished restore has left there, and marks it so that no node starts on it. Returns
/// the lock's file descriptor. Errors: config_invalid (`data` is in use), io_failed.
[[nodiscard]] result<int> begin_restore(const std::string& data, const std::string& source);
/// Marks every key in the registry of a restored shard 0. Returns how many were enabled before.
[[nodiscard]] result<std::size_t> turn_keys_off(store& data, node_id self);
/// Makes `data` a node's directory with what the backup holds, under new node, cluster and replica ids. Errors:
/// config_invalid (no backup; `data` is in use), corrupt (a file is not what the manifest says), no_space,
/// io_failed.
[[nodiscard]] result<restored_backup> restore_backup(const std::string& directory, const std::string& data,
                                                     const backup_progress& step, const restore_choices& choices = {});

} // namespace burrow
