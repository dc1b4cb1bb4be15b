// What a backup and a tenant restore do while they hold the lease (cluster_backups.hpp).
#include "cluster/backup/create.hpp"
#include "cluster/backup/tenant_restore.hpp"
#include "node/admin/backup/cluster_backups.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/version.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <filesystem>

namespace burrow {
namespace {

constexpr int registry_tries_max = 20;
constexpr duration registry_pause{500};

/// Repeats a write to the registry while shard 0 elects a leader.
result<void> write_patiently(leased_job& work, const backup_registry& registry, const char* key,
                             const std::string& value) {
  auto written = registry.write(key, value);
  for (int tries = 1; !written && tries < registry_tries_max && work.pause(registry_pause); ++tries)
    written = registry.write(key, value);
  return written;
}

/// The ids of the latest backups, one per line. They are rolled back with the data if a disk image is restored.
constexpr const char* sealed_key = "backup/sealed";
constexpr std::size_t sealed_bytes_max = 4096;

/// A cluster that was rolled back or cloned keeps its id and its lives, but has other bodies at the same log indices.
/// So it may share objects only with a backup that it remembers.
result<bool> remembers_latest(backup::target& in, const hash128& cluster, const std::string& sealed) {
  const auto objects = in.list();
  if (!objects) return objects.error();
  const auto ids = backup::backup_ids(*objects, cluster);
  return !ids.empty() && sealed.find(ids.back()) != std::string::npos;
}

} // namespace

result<nlohmann::ordered_json> cluster_backups::run_backup(leased_job& work, backup::target& to,
                                                           const backup_request& request) {
  backup::create_options options;
  options.cluster = o_.identity.cluster;
  options.routing = {o_.identity.shards, o_.identity.shards_per_tenant};
  options.program = version_text;
  for (std::uint16_t n = 0; n <= o_.identity.shards; ++n) options.shards.push_back({n});
  options.partial = request.partial;
  auto values = registry_.read();
  for (int tries = 0; !values && tries < registry_tries_max && work.pause(registry_pause); ++tries)
    values = registry_.read();
  if (!values) return values.error();
  const auto& sealed = (*values)[sealed_key];
  const auto is_continued = remembers_latest(to, options.cluster, sealed);
  if (!is_continued) return is_continued.error();
  const bool is_scheduled_target = is_configured_target(request.target);
  if (!*is_continued && is_scheduled_target && values->contains(backup::scheduled_key))
    spdlog::warn("{} does not end with this cluster's previous backup; check that every node has it mounted",
                 request.target);
  options.full = request.full || !*is_continued;
  const auto created = backup::create_backup(work, to, options);

  // A target that timed out may still store the manifest, so its objects are left to the next backup.
  if (created.code() == errc::io_failed) return created.error();
  // After another failure this only removes the objects that were left behind.
  const backup::prune_options pruning{options.cluster, created && is_scheduled_target ? o_.values.backup_keep : 0};
  const auto pruned = work.keep_lease() ? backup::prune(to, pruning) : std::vector<std::string>{};
  if (!created) return created.error();
  if (!pruned) spdlog::warn("cannot remove old backups: {}", pruned.error().context);
  const auto remembered = (created->id + '\n' + sealed).substr(0, sealed_bytes_max);
  static_cast<void>(write_patiently(work, registry_, sealed_key, remembered)); // or else the next backup is a full one

  json missing = json::array();
  for (const auto shard : created->missing) missing.push_back(shard.value);
  json fields{{"id", created->id},
              {"created", time_text(created->created.ms / 1000)},
              {"bytes", created->bytes()},
              {"not_whole", missing}};
  if (missing.empty()) {
    auto last = fields;
    last.update({{"unix", work.now().ms / 1000}, {"directory", request.target}, {"seconds", work.status()["seconds"]}});
    record_success(work, last, is_scheduled_target);
  }
  fields.update({{"bytes_done", created->bytes()}, {"messages", created->messages()}});
  return fields;
}

void cluster_backups::record_success(leased_job& work, const json& last, bool is_scheduled_target) {
  history_.remember(last);
  auto written =
      write_patiently(work, registry_, backup::last_key, last.dump(-1, ' ', false, json::error_handler_t::replace));
  if (written && is_scheduled_target)
    written = write_patiently(work, registry_, backup::scheduled_key, std::to_string(work.began().ms));
  if (!written) spdlog::warn("cannot record the backup in the cluster: {}", written.error().context);
  static_cast<void>(others_.ask_all(std::string(backup_finished)));
}

result<backup::restore_record> cluster_backups::begin_restore(const std::string& id,
                                                              const tenant_restore_request& request) {
  auto values = registry_.read();
  if (!values) return values.error();
  auto previous = backup::decode_restore_record((*values)[backup::restore_key]);
  const auto wanted = hash_of(fmt::format("{} {} {}", id, request.restarts_ttl, request.tenant), request.as);
  const auto usage = ask_usage_of(system_, o_.shards, request.as);
  if (!usage.exact) return error{errc::unavailable, "a shard did not respond; retry later"};
  const auto found = usage.accounts.find(request.as);
  const std::uint64_t messages = found == usage.accounts.end() ? 0 : found->second.messages;
  if (messages > 0 && !previous.is_continued_by(wanted))
    return error{errc::config_invalid, fmt::format("account {} holds {}; restore into an empty account with --as",
                                                   request.as, human_count(messages, "message"))};
  // The operator may have emptied the account to start again. Continuing would skip what was restored before.
  if (messages == 0) previous.finished = true;
  return previous.followed_by(wanted, read_clocks().wall);
}

result<nlohmann::ordered_json> cluster_backups::run_restore(leased_job& work, backup::target& from,
                                                            const tenant_restore_request& request) {
  const auto manifest = backup::choose_backup(from, request.id);
  if (!manifest) return manifest.error();
  auto record = begin_restore(manifest->id, request);
  if (!record) return record.error();
  if (auto noted = write_patiently(work, registry_, backup::restore_key, backup::encode(*record)); !noted)
    return noted.error();
  // Shards accept arrivals even when they refuse inserts, and the staging store uses the same disk.
  work.guard = [this]() -> result<void> {
    if (o_.store->space().free >= o_.values.disk_low) return {};
    return error{errc::no_space, "this node's disk is nearly full; free some space, then repeat the command"};
  };
  const backup::tenant_restore_options options{
      request.tenant, request.as,           {o_.identity.shards, o_.identity.shards_per_tenant},
      record->life,   request.restarts_ttl, o_.values.partitions};
  const auto counts = [&]() -> result<backup::tenant_restore_counts> {
    rocks_options staging;
    staging.directory = staging_directory();
    staging.block_cache_bytes = 8 * limits::mib;
    staging.write_buffer_bytes = 32 * limits::mib;
    const auto scratch = rocks_store::open(staging);
    return scratch ? backup::restore_tenant(work, from, *manifest, **scratch, options) : scratch.error();
  }();
  remove_staging();
  if (!counts) return counts.error();
  record->finished = true;
  if (auto noted = write_patiently(work, registry_, backup::restore_key, backup::encode(*record)); !noted)
    return noted.error();
  return json{{"id", manifest->id},
              {"created", time_text(manifest->created.ms / 1000)},
              {"bytes_done", work.status()["bytes"]},
              {"queues", counts->queues},
              {"messages", counts->messages},
              {"expired", counts->expired}};
}

void cluster_backups::remove_staging() const {
  std::error_code cause;
  std::filesystem::remove_all(staging_directory(), cause);
  if (cause) spdlog::warn("cannot remove {}: {}", staging_directory(), cause.message());
}

} // namespace burrow
