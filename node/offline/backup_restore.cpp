// A backup made a node's directory again. Its replicas are others from now on
// (cluster/replica/recovery/reidentify.hpp): the node that made the backup may have gone on, and nothing that it has
// numbered since may be taken for ours.
#include "cluster/codec/identity_codec.hpp"
#include "cluster/replica/recovery/offline.hpp"
#include "cluster/replica/recovery/pause_schedules.hpp"
#include "cluster/replica/recovery/pause_subscriptions.hpp"
#include "cluster/replica/recovery/reidentify.hpp"
#include "cluster/replica/recovery/restart_ttls.hpp"
#include "cluster/storage/rocks/apply_marker.hpp"
#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"
#include "cluster/storage/rocks/rocks_marker.hpp"
#include "cluster/storage/rocks/rocks_store.hpp"
#include "node/base/files/audit.hpp"
#include "node/base/files/cluster_files.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/offline/backup_verify.hpp"

#include <fmt/format.h>

#include <sys/statvfs.h>
#include <unistd.h>

#include <filesystem>
#include <set>

namespace burrow {
namespace {

namespace fs = std::filesystem;

result<void> copy_files(const std::string& from, const std::string& to, const backup_manifest& manifest,
                        const backup_progress& step) {
  struct statvfs space {};
  if (::statvfs(to.c_str(), &space) != 0) return error{errc::io_failed, "cannot determine the free space of " + to};
  if (const auto free = std::uint64_t{space.f_bavail} * space.f_frsize; free < manifest.bytes())
    return error{errc::no_space, fmt::format("{} has {} free, but the backup needs {}", to, human_size(free),
                                             human_size(manifest.bytes()))};
  std::uint64_t done = 0;
  for (const auto& f : manifest.files) {
    std::error_code wrong;
    fs::create_directories(fs::path(to + '/' + f.name).parent_path(), wrong);
    if (wrong)
      return error{errc::io_failed, fmt::format("cannot create a directory for {}: {}", f.name, wrong.message())};
    const auto made = hash_file(from + '/' + f.name, to + '/' + f.name,
                                [&](std::uint64_t bytes) { return step(done += bytes, manifest.bytes()); });
    if (!made) return made.error();
    if (made->size != f.size || made->sha256 != f.sha256)
      return error{errc::corrupt,
                   fmt::format("{} does not match the manifest; run burrow backup verify {}", f.name, from)};
  }
  if (!archived_audit_files(to).empty())
    if (auto synced = sync_directory(to + '/' + audit_archive_directory); !synced) return synced;
  return sync_directory(to + "/rocks");
}

} // namespace

result<int> begin_restore(const std::string& data, const std::string& source) {
  if (auto usable = check_restore_directory(data); !usable) return usable.error();
  if (auto created = make_private_directory(data); !created) return created.error();
  auto lock = lock_directory(data);
  if (!lock) return lock;
  auto done = check_restore_directory(data); // another restore may have finished before the lock was free
  for (const char* name : {"rocks", synced_marker::file_name, apply_marker::file_name, accepted_loss::file_name,
                           restored_file, audit_file, audit_archive_directory}) {
    std::error_code cause;
    if (done) fs::remove_all(fs::path(data) / name, cause);
    if (cause) done = error{errc::io_failed, fmt::format("cannot remove {}/{}: {}", data, name, cause.message())};
  }
  if (done) done = replace_file(data, restoring_file, source + '\n');
  if (done) return lock;
  ::close(*lock);
  return done.error();
}

result<std::size_t> turn_keys_off(store& data, node_id self) {
  offline_replica metadata(data, {0}, self);
  if (auto started = metadata.start(); !started) return started.error();
  std::size_t count = 0;
  for (const auto& group : identity::page_groups()) {
    const auto found = metadata.ask({{}, queue::registry_get{group}});
    if (!found) return found.error();
    for (const auto& [key, value] : std::get<queue::registry_answer>(*found).items) {
      const auto index = identity::page_in_key(key);
      auto page = index ? codec::decode_identity_page(*index, value) : errc::corrupt;
      if (!page) return error{errc::corrupt, "this version cannot read the keys"};
      if (page->credentials.empty()) continue;
      for (auto& one : page->credentials) {
        count += one.disabled || one.restored ? 0 : 1;
        one.restored = true;
      }
      ++page->version;
      auto after = codec::encode_identity_page(*index, *page);
      if (!after) return after.error();
      const auto done = metadata.run({{}, {}, queue::registry_put{key, std::move(*after)}});
      if (!done) return done.error();
      if (std::get<queue::done_reply>(*done).problem != errc::ok)
        return error{errc::corrupt, "shard 0 rejected the change"};
    }
  }
  if (const auto last = metadata.finish(); !last) return last.error();
  return count;
}

namespace {

/// A shard that is out of service cannot log the pause, and would call the receivers once it is repaired.
result<void> pause_or_report(store& data, shard_id shard, bool is_in_service, restored_backup& out) {
  if (is_in_service) {
    const auto paused = pause_subscriptions(data, shard, out.identity.node);
    return paused ? pause_schedules(data, shard, out.identity.node) : paused;
  }
  if (const auto running = count_running_schedules(data, shard); running && *running > 0)
    out.damaged.push_back(fmt::format("shard {}: it is out of service, so its schedules were not paused; they run as "
                                      "soon as it is repaired",
                                      shard.value));
  if (const auto has_any = stores_subscriptions(data, shard); has_any && *has_any)
    out.damaged.push_back(fmt::format("shard {}: it is out of service, so its subscriptions were not paused; set "
                                      "webhooks.allow = none until you have repaired it and paused them",
                                      shard.value));
  return {};
}

/// The node and each of its replicas under new ids.
result<void> renew(const std::string& data, const restore_choices& choices, restored_backup& out) {
  rocks_options options;
  options.directory = data;
  auto store = rocks_store::open(options);
  if (!store) return store.error();
  out.identity = out.manifest.identity;
  out.identity.node = {random_number() | 1U};
  out.identity.cluster = {random_number(), random_number()};
  const auto count = std::size_t{out.identity.shards} + 1;
  auto marker = apply_marker::open(data, count);
  if (!marker) return marker.error();
  for (std::size_t n = 0; n < count; ++n) {
    const shard_id shard{static_cast<std::uint16_t>(n)};
    // What was under way at the moment of the copy is no suspicion; an entry that ended a process twice stays shut out.
    const bool shut = marker->found(shard).times >= 2;
    if (!shut) marker->forget(shard);
    auto renewed = reidentify_replica(**store, {shard, out.identity.node, {random_number() | 1U}, !shut});
    if (!renewed && renewed.code() != errc::corrupt) return renewed;
    if (!renewed) out.damaged.push_back(fmt::format("shard {}: {}", n, renewed.error().context));
    if (!renewed || shut) out.unapplied.push_back(shard);
    if (auto paused = pause_or_report(**store, shard, renewed && !shut, out); !paused) return paused;
    if (choices.restarts_ttl && renewed && !shut)
      if (auto restarted = restart_ttls(**store, shard, read_clocks().wall); !restarted) return restarted;
    if (n > 0 || !renewed || choices.keys == restored_keys::on) continue;
    const auto off = shut ? result<std::size_t>(errc::unavailable) : turn_keys_off(**store, out.identity.node);
    if (off)
      out.keys_off = *off;
    else
      return error{off.error().code,
                   fmt::format("cannot disable the backup's keys ({}); pass --keys keep to leave them enabled",
                               off.error().context.empty() ? "shard 0 is out of service" : off.error().context)};
  }
  write_batch batch;
  batch.put(family::raft_state, keys::node_wide("node"), codec::encode_node(out.identity));
  if (auto done = (*store)->write(batch); !done) return done;
  return (*store)->close();
}

/// Shards that were out of service are compared with their hashes before they serve, as after an accepted loss.
result<void> note_unchecked(const std::string& data, const backup_manifest& manifest) {
  if (manifest.not_whole.empty()) return {};
  auto loss = accepted_loss::open(data);
  if (!loss) return loss.error();
  std::set<shard_id> all;
  for (std::uint16_t n = 0; n <= manifest.identity.shards; ++n)
    if (loss->must_check({n})) all.insert({n});
  for (const auto n : manifest.not_whole) all.insert({n});
  return loss->settle(std::move(all));
}

} // namespace

result<backup_manifest> read_restorable_manifest(const std::string& directory) {
  auto manifest = read_manifest(directory);
  if (!manifest || keys::reads_format(manifest->identity.format)) return manifest;
  return error{errc::config_invalid,
               fmt::format("the backup has data format {}, but this version reads formats up to {}",
                           manifest->identity.format, keys::format_latest)};
}

result<restored_backup> restore_backup(const std::string& directory, const std::string& data,
                                       const backup_progress& step, const restore_choices& choices) {
  auto manifest = read_restorable_manifest(directory);
  if (!manifest) return manifest.error();
  restored_backup out;
  out.manifest = std::move(*manifest);
  const auto lock = begin_restore(data, directory);
  if (!lock) return lock.error();
  const std::shared_ptr<void> unlock(nullptr, [&lock](void* /*unused*/) { ::close(*lock); });
  if (auto done = copy_files(directory, data, out.manifest, step); !done) return done.error();
  if (auto done = note_unchecked(data, out.manifest); !done) return done.error();
  if (auto done = renew(data, choices, out); !done) return done.error();
  const auto noted = audit(data, {"restore",
                                  audit_user(),
                                  "done",
                                  {},
                                  {{"from", directory},
                                   {"created", out.manifest.created},
                                   {"node_id_before", fmt::format("{:016x}", out.manifest.identity.node.value)},
                                   {"node_id", fmt::format("{:016x}", out.identity.node.value)}}});
  if (!noted) return noted.error();
  if (auto done = replace_file(data, restored_file, directory + '\n'); !done) return done.error();
  if (auto done = remove_file(data, restoring_file); !done) return done.error();
  return out;
}

} // namespace burrow
