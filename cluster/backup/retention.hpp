// Removes backups. Everything is read before anything is removed, and a manifest is removed before its objects, so
// the work can stop at any point.
#pragma once

#include "cluster/backup/manifest.hpp"

#include <functional>
#include <set>

namespace burrow::backup {

struct prune_options {
  hash128 series;       ///< objects of other series are never touched
  std::size_t keep = 0; ///< complete backups; 0 keeps all
  /// Other backups are kept, and do not count towards `keep`.
  std::function<bool(std::string_view id)> is_own = [](std::string_view) { return true; };
  instant expired_before = no_instant; ///< older backups are removed too, except for the latest complete one
  std::set<std::string> in_use{};      ///< ids that are never removed, because a restore must continue with them
};

struct prune_report {
  std::vector<std::string> removed;
  std::vector<std::string> damaged; ///< kept backups with missing or corrupt objects
  std::vector<std::string> overdue; ///< kept only because they are in use
};

/// The name of the object that marks a shared one as corrupt. The corrupt one stays, because a restore can save most of
/// its bodies.
[[nodiscard]] std::string corruption_marker(const std::string& name);
/// The objects of this backup that have such a marker.
[[nodiscard]] std::vector<std::string> marked_corrupt(const manifest& backup, const listing& present);

/// Removes old backups, and the objects that no manifest names. Partial and damaged backups do not count towards
/// `keep`. It removes nothing unless it could read every manifest that it keeps. The caller holds the lease.
/// Errors: those of load_manifest().
[[nodiscard]] result<prune_report> prune(target& in, const prune_options& options);

/// Removes one backup, without the lease. Returns false if its bodies had to stay, because a later backup is unfinished
/// or another manifest is unreadable. Errors: config_invalid if there is no such backup, and those of the target.
[[nodiscard]] result<bool> delete_backup(target& in, const std::string& id);

} // namespace burrow::backup
