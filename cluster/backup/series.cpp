#include "cluster/backup/series.hpp"

#include "cluster/base/bytes.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

constexpr std::size_t sealed_bytes_max = 4096;

/// One node that kept its directory is enough, because the others may have been replaced or moved to a new disk.
bool directories_changed(const series_record& stored, const directory_identities& directories) {
  bool any_changed = false;
  for (const auto& [node, fingerprint] : stored.fingerprints) {
    const auto found = directories.find(node);
    if (found == directories.end() || !found->second) continue;
    if (found->second->fingerprint == fingerprint) return false;
    any_changed = true;
  }
  return any_changed;
}

bool directories_are_newer_than_backups(const series_evidence& evidence) {
  const auto own_suffix = '-' + std::string(cluster_in(make_id({}, evidence.cluster)));
  if (evidence.last_backup == no_instant || evidence.sealed.text.find(own_suffix) == std::string::npos) return false;
  return std::ranges::all_of(evidence.directories, [&](const auto& entry) {
    return entry.second && entry.second->created != no_instant && entry.second->created > evidence.last_backup;
  });
}

} // namespace

bool sealed_ids::covers(std::string_view id) const {
  if (text.find(id) != std::string::npos) return true;
  const std::size_t line = id.size() + 1;
  return text.size() >= sealed_bytes_max && id < std::string_view(text).substr((text.size() / line - 1) * line);
}

sealed_ids sealed_ids::with(const std::string& id) const { return {(id + '\n' + text).substr(0, sealed_bytes_max)}; }

std::string encode(const series_record& value) {
  std::string bytes;
  byte_writer out(bytes);
  out.hash(value.cluster);
  out.hash(value.series);
  for (const auto& [node, fingerprint] : value.fingerprints) {
    out.u64(node.value);
    out.u64(fingerprint);
  }
  return bytes;
}

std::optional<series_record> decode_series_record(std::string_view bytes) {
  byte_reader in(bytes);
  series_record value{in.hash(), in.hash()};
  while (in.ok() && !in.done()) {
    const node_id node{in.u64()};
    value.fingerprints[node] = in.u64();
  }
  return in.ok() ? std::optional(std::move(value)) : std::nullopt;
}

series_record choose_series(const series_evidence& evidence, const listing& existing, const hash128& unused_id) {
  // A restored or recovered cluster has a new id, but may have the old registry.
  const bool has_record = evidence.stored && evidence.stored->cluster == evidence.cluster;
  series_record next{evidence.cluster, has_record ? evidence.stored->series : evidence.cluster};
  const bool is_copy = has_record ? directories_changed(*evidence.stored, evidence.directories)
                                  : directories_are_newer_than_backups(evidence);
  const auto ids = backup_ids(existing, next.series);
  if (is_copy || (!ids.empty() && !evidence.sealed.covers(ids.back()))) next.series = unused_id;
  for (const auto& [node, directory] : evidence.directories)
    if (directory) next.fingerprints.emplace(node, directory->fingerprint);
  return next;
}

} // namespace burrow::backup
