#include "cluster/backup/retention.hpp"

#include "cluster/base/assert.hpp"

#include <algorithm>
#include <set>

namespace burrow::backup {
namespace {

/// The ids that have objects but no manifest: backups that are running, have failed, or were partly removed.
std::set<std::string> unsealed_ids(const listing& objects) {
  std::set<std::string> ids;
  for (const auto& [name, size] : objects) {
    auto folder = name.substr(0, name.find('/'));
    if (is_id(folder) && !objects.contains(manifest_name(folder))) ids.insert(std::move(folder));
  }
  return ids;
}

/// Lists the objects of a series. A manifest that the listing omits would make its objects look unused, so the target
/// must confirm each absence.
result<listing> list_series(target& in, const std::function<bool(std::string_view name)>& is_in_series) {
  auto objects = in.list();
  if (!objects) return objects;
  std::erase_if(*objects, [&](const auto& object) { return !is_in_series(object.first); });
  for (const auto& id : unsealed_ids(*objects)) {
    const auto found = in.get(manifest_name(id));
    if (found) return error{errc::io_failed, "the target's listing omits " + manifest_name(id)};
    if (found.code() != errc::corrupt) return found.error();
  }
  return objects;
}

void spare(const manifest& kept, listing& unused) {
  unused.erase(manifest_name(kept.id));
  for (const auto& [name, size] : kept.objects()) {
    unused.erase(name);
    unused.erase(corruption_marker(name));
  }
}

result<void> remove_manifests_first(target& in, const std::vector<std::string>& ids, listing unused) {
  for (const auto& id : ids) {
    if (auto gone = in.remove(manifest_name(id)); !gone) return gone;
    unused.erase(manifest_name(id));
  }
  for (const auto& [name, size] : unused)
    if (auto gone = in.remove(name); !gone) return gone;
  return {};
}

} // namespace

std::string corruption_marker(const std::string& name) { return name + ".corrupt"; }

std::vector<std::string> marked_corrupt(const manifest& backup, const listing& present) {
  std::vector<std::string> names;
  for (const auto& [name, size] : backup.objects())
    if (present.contains(corruption_marker(name))) names.push_back(name);
  return names;
}

result<prune_report> prune(target& in, const prune_options& options) {
  const auto objects = list_series(in, [&](std::string_view name) { return belongs_to(options.series, name); });
  if (!objects) return objects.error();
  const auto ids = backup_ids(*objects);
  auto unused = *objects;
  prune_report report;
  std::size_t complete = 0;
  for (auto id = ids.rbegin(); id != ids.rend(); ++id) {
    const bool is_own = options.is_own(*id);
    const bool has_expired = complete > 0 && *id < make_id(options.expired_before, options.series);
    if (is_own && (has_expired || (options.keep > 0 && complete >= options.keep))) {
      const bool is_in_use = options.in_use.contains(*id);
      (is_in_use ? report.overdue : report.removed).push_back(*id);
      if (!is_in_use) continue;
    }
    const auto kept = load_manifest(in, *id);
    if (!kept) return kept.error();
    spare(*kept, unused);
    if (!kept->absent_from(*objects).empty() || !marked_corrupt(*kept, *objects).empty())
      report.damaged.push_back(*id);
    else if (is_own && kept->missing.empty())
      ++complete;
  }
  // Pruning leaves a complete backup, and touches only its own series.
  BURROW_ASSERT(report.removed.empty() || complete > 0);
  BURROW_ASSERT(std::ranges::all_of(unused, [&](const auto& one) { return belongs_to(options.series, one.first); }));
  if (auto gone = remove_manifests_first(in, report.removed, std::move(unused)); !gone) return gone.error();
  return report;
}

result<bool> delete_backup(target& in, const std::string& id) {
  const error unknown{errc::config_invalid, "the target has no backup with this id; see burrow backup list"};
  if (!is_id(id)) return unknown;
  // The manifest may be unreadable, so the series is known only by the start of its id.
  const auto bodies = "bodies/" + std::string(cluster_in(id));
  auto unused = list_series(in, [&](std::string_view name) {
    const auto folder = name.substr(0, name.find('/'));
    return name.starts_with(bodies) || (is_id(folder) && cluster_in(folder) == cluster_in(id));
  });
  if (!unused) return unused.error();
  if (!unused->contains(manifest_name(id))) return unknown;
  const auto ids = backup_ids(*unused);
  const auto unsealed = unsealed_ids(*unused);
  bool knows_bodies = unsealed.empty() || *unsealed.rbegin() < ids.back();
  for (const auto& other : ids) {
    if (other == id) continue;
    const auto kept = load_manifest(in, other);
    if (kept.code() == errc::io_failed) return kept.error();
    if (kept) spare(*kept, *unused);
    knows_bodies = knows_bodies && kept.ok();
  }
  std::erase_if(*unused, [&](const auto& object) {
    return !object.first.starts_with(id) && !(knows_bodies && object.first.starts_with(bodies));
  });
  if (auto gone = remove_manifests_first(in, {id}, std::move(*unused)); !gone) return gone.error();
  return knows_bodies;
}

} // namespace burrow::backup
