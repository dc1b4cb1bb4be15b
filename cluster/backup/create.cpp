#include "cluster/backup/create.hpp"

#include "cluster/backup/retention.hpp"
#include "cluster/base/assert.hpp"

#include <algorithm>

namespace burrow::backup {
namespace {

constexpr int attempts_max = 3;
constexpr duration attempt_pause{1'000};

/// The id of the first second from `now` on that sorts after the cluster's other backups, even if a clock was ahead.
std::string next_id(instant now, const hash128& cluster, const listing& existing) {
  constexpr std::int64_t year_10000_s = 253'402'300'800;
  const auto ids = backup_ids(existing, cluster);
  auto low = now.ms / 1000;
  for (auto high = year_10000_s - 1; !ids.empty() && low < high;) {
    const auto middle = low + (high - low) / 2;
    if (make_id({middle * 1000}, cluster) > ids.back())
      high = middle;
    else
      low = middle + 1;
  }
  return make_id({low * 1000}, cluster);
}

/// The latest backup of this cluster. If its manifest is damaged, the next backup is a full one.
result<std::optional<manifest>> previous_backup(target& in, const listing& existing, const create_options& options,
                                                const std::string& key_id) {
  const auto ids = backup_ids(existing, options.cluster);
  if (options.full || ids.empty()) return std::optional<manifest>{};
  auto latest = load_manifest(in, ids.back());
  if (latest.code() == errc::io_failed) return latest.error();
  if (!latest || latest->cluster != options.cluster || latest->key_id != key_id) return std::optional<manifest>{};
  return std::optional(std::move(*latest));
}

/// Removes the damaged objects from `intact`, and marks the corrupt ones there and in the target. A missing or marked
/// one is always found, because that needs no reading.
result<void> check_shared(cluster_access& cluster, target& in, const copy_options& copying, listing& intact,
                          job_progress& progress, shared_check& check) {
  constexpr std::uint64_t parts = 8;
  const auto& previous = *copying.previous;
  std::map<std::string, object_ref> shared;
  for (const auto& copy : previous.shards) {
    for (const auto& object : copy.bodies) {
      if (object.content.size < copying.object_bytes / small_object_divisor) continue;
      auto name = body_name(previous.cluster, copy.shard, object);
      if (intact.contains(corruption_marker(name))) intact.erase(name);
      if (const auto listed = intact.find(name); listed == intact.end() || listed->second != object.content.size)
        check.damaged.push_back(std::move(name));
      else
        shared.emplace(std::move(name), object.content);
    }
  }
  const auto budget = std::max(check.bytes_min, previous.bytes() / parts);
  auto next = shared.upper_bound(check.after);
  for (std::size_t count = 0; count < shared.size() && progress.checked < budget; ++count, ++next) {
    if (next == shared.end()) next = shared.begin();
    const auto read = fetch_object(in, next->first, next->second);
    if (!read && read.code() != errc::corrupt) return read.error();
    if (!read) {
      check.damaged.push_back(next->first);
      intact.erase(next->first);
      const auto marker = corruption_marker(next->first);
      const auto text = read.error().context + '\n';
      if (auto marked = in.put(marker, text); !marked) return marked;
      intact.emplace(marker, text.size());
    }
    check.after = next->first;
    progress.checked += next->second.size;
    if (auto reported = cluster.report(progress); !reported) return reported;
  }
  return {};
}

/// A marked object is never shared, so the new backup has written it again.
result<void> unmark_repaired(target& in, const manifest& created, const listing& existing) {
  for (const auto& name : marked_corrupt(created, existing))
    if (auto removed = in.remove(corruption_marker(name)); !removed) return removed;
  return {};
}

result<std::vector<shard_id>> shards_to_copy(cluster_access& cluster, const create_options& options, manifest& out) {
  auto reachable = find_leaders(cluster, options.shards);
  if (!reachable) return reachable.error();
  out.missing = reachable->missing;
  const bool has_metadata = out.missing.empty() || out.missing.front().value != 0;
  if (out.missing.empty() || (options.partial && has_metadata)) return std::move(reachable->found);
  const auto reason = reachable->reason.empty() ? "" : " (" + reachable->reason + ")";
  return error{errc::unavailable, "no leader responded for " + shards_text(out.missing) + reason +
                                      (has_metadata ? "; pass --partial to back up the other shards" : "")};
}

/// A node that restarts or runs out of space loses its checkpoint, so the copy is repeated with the cut.
result<void> cut_and_copy(cluster_access& cluster, target& to, const create_options& options,
                          const copy_options& copying, job_progress& progress, manifest& out) {
  for (int attempt = 1;; ++attempt) {
    const auto shards = shards_to_copy(cluster, options, out);
    if (!shards) return shards.error();
    out.created = cluster.now();
    out.shards.clear();
    progress.total = progress.done = 0;
    const auto cut_id = hash_of(out.id, std::to_string(out.created.ms + attempt)).low;
    const auto fixed = make_cut(cluster, cut_id, *shards);
    auto done = fixed ? copy_shards(cluster, *fixed, to, copying, progress, out) : fixed.error();
    cluster.drop_checkpoints(cut_id);
    const bool may_pass = done.code() == errc::unavailable || done.code() == errc::corrupt;
    if (!may_pass || attempt == attempts_max) return done;
    if (auto waited = cluster.pause(attempt_pause); !waited) return waited;
  }
}

/// Somebody may have removed an object meanwhile, such as a bucket's lifecycle rule.
result<void> check_present(target& in, const manifest& backup, const manifest* previous) {
  const auto present = in.list();
  if (!present) return present.error();
  if (const auto absent = backup.absent_from(*present); !absent.empty())
    return error{errc::io_failed, absent.front() + " disappeared from the target during the backup"};
  // A deletion removes the manifest first, and the shared objects may follow after this listing.
  if (previous != nullptr && !present->contains(manifest_name(previous->id)))
    return error{errc::io_failed, "backup " + previous->id + " was deleted while this one, which shares objects, ran"};
  if (present->contains(manifest_name(backup.id)))
    return error{errc::io_failed, "a copy of this cluster created backup " + backup.id + " at the same time"};
  return {};
}

} // namespace

result<manifest> create_backup(cluster_access& cluster, target& to, const create_options& options,
                               shared_check* check) {
  auto existing = to.list();
  if (!existing) return existing.error();
  manifest out;
  if (to.cipher) out.key_id = to.cipher->key_id();
  const auto previous = previous_backup(to, *existing, options, out.key_id);
  if (!previous) return previous.error();
  out.id = next_id(cluster.now(), options.cluster, *existing);
  out.program = options.program;
  out.cluster = options.cluster;
  out.routing = options.routing;
  const copy_options copying{options.object_bytes, *previous ? &**previous : nullptr, &*existing};
  job_progress progress;
  if (check != nullptr && *previous)
    if (auto done = check_shared(cluster, to, copying, *existing, progress, *check); !done) return done.error();
  if (auto done = cut_and_copy(cluster, to, options, copying, progress, out); !done) return done.error();
  // The manifest is complete: it has each shard, or names it as missing. The metadata is never missing.
  BURROW_ASSERT(out.shards.size() + out.missing.size() == options.shards.size());
  BURROW_ASSERT(out.missing.empty() || (options.partial && out.missing.front().value != 0));
  if (auto present = check_present(to, out, copying.previous); !present) return present.error();
  // A target that denies deletes must still get its backup. Pruning then reports the marker that stayed.
  if (check != nullptr) static_cast<void>(unmark_repaired(to, out, *existing));
  if (auto noted = options.before_seal(out.id); !noted) return noted.error();
  if (auto held = cluster.confirm_lease(); !held) return held.error();
  if (auto sealed = to.put(manifest_name(out.id), encode(out)); !sealed) return sealed.error();
  return out;
}

} // namespace burrow::backup
