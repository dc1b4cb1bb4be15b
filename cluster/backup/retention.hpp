// Removes backups. Everything is read before anything is removed, and a manifest is removed before its objects, so
// the work can stop at any point.
#pragma once

#include "cluster/backup/manifest.hpp"

#include <functional>

namespace burrow::backup {

struct prune_options {
  hash128 series;       ///< objects of other series are never touched
  std::size_t keep = 0; ///< complete backups; 0 keeps all
  /// Other backups are kept, and do not count towards `keep`.
  std::function<bool(std::string_view id)> is_own = [](std::string_view) { return true; };
  instant expired_before = no_instant; ///< older backups are removed too, except for the latest complete one
};

struct prune_report {
  std::vector<std::string> removed;
  std::vector<std::string> damaged; ///< kept backups that lack objects
};

/// Removes old backups, and the objects that no manifest names. Partial and damaged backups do not count towards
/// `keep`. It removes nothing unless it could read every manifest that it keeps. The caller holds the lease.
/// Errors: those of load_manifest().
[[nodiscard]] result<prune_report> prune(target& in, const prune_options& options);

/// Removes one backup, without the lease. Returns false if its bodies had to stay, because a later backup is unfinished
/// or another manifest is unreadable. Errors: config_invalid if there is no such backup, and those of the target.
[[nodiscard]] result<bool> delete_backup(target& in, const std::string& id);

} // namespace burrow::backup
