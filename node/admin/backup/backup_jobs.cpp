// What a backup and a tenant restore do while they hold the lease (cluster_backups.hpp).
#include "actors/text/json_document.hpp"
#include "actors/identity/identity_changes.hpp"
#include "cluster/backup/create.hpp"
#include "cluster/backup/restore_journal.hpp"
#include "cluster/backup/retention.hpp"
#include "node/admin/backup/account_numbers.hpp"
#include "node/admin/backup/cluster_backups.hpp"
#include "node/admin/backup/leased_job.hpp"
#include "node/admin/backup/store_copy.hpp"
#include "node/admin/common/shard_usage.hpp"
#include "node/base/files/data_directory.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/offline/cluster_restore.hpp"
#include "node/version.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <filesystem>

namespace burrow {
namespace {

constexpr int registry_tries_max = 20;
constexpr duration registry_pause{500};
/// The value of `backup.to` when the last backup to it succeeded.
constexpr const char* scheduled_target_key = "backup/scheduled-target";
/// The mount point of that target, if it is a directory.
constexpr const char* scheduled_mount_key = "backup/scheduled-mount";

/// Repeats a write to the registry while shard 0 elects a leader.
result<void> write_patiently(leased_job& work, const backup_registry& registry, const char* key,
                             const std::string& value) {
  auto written = registry.write(key, value);
  for (int tries = 1; !written && tries < registry_tries_max && work.pause(registry_pause); ++tries)
    written = registry.write(key, value);
  return written;
}

/// A time at which the directories of this cluster's nodes existed, unless they are copies.
instant time_of_last_backup(backup_registry::values& values) {
  if (const auto began = parse_number(values[backup::scheduled_key])) return {static_cast<std::int64_t>(*began)};
  const auto last = parse_json(values[backup::last_key]);
  return last.is_object() ? instant{(last.value("unix", std::int64_t{0}) + 1) * 1000} : no_instant;
}

/// Where the last backup to `backup.to` went. 0.2.0 recorded only the last backup to any target.
std::string last_scheduled_target(backup_registry::values& values) {
  if (const auto& target = values[scheduled_target_key]; !target.empty()) return target;
  const auto last = parse_json(values[backup::last_key]);
  return last.is_object() ? last.value("directory", "") : "";
}

result<backup::prune_report> prune_unused(leased_job& work, backup::target& in, backup::prune_options options) {
  if (!work.keep_lease()) return backup::prune_report{};
  if (options.keep > 0 || options.expired_before != no_instant) {
    auto in_use = backup::backups_in_use(work);
    if (!in_use) return in_use.error();
    options.in_use = std::move(*in_use);
  }
  return backup::prune(in, options);
}

/// What the operator must look into after a backup that succeeded. Empty if there is nothing.
std::string backup_warning(const backup::shared_check& check, const backup::manifest& created,
                           const result<backup::prune_report>& pruned) {
  std::vector<std::string> warnings;
  const auto written = created.objects();
  const auto is_repaired = [&](const std::string& name) { return written.contains(name); };
  for (const auto& name : check.damaged)
    spdlog::warn("{} was damaged or missing; {}", name,
                 is_repaired(name) ? "it was written again" : "the new backup does not need it");
  if (const auto unrepaired = std::ranges::find_if_not(check.damaged, is_repaired); unrepaired != check.damaged.end())
    warnings.push_back(*unrepaired + " is damaged, so earlier backups may restore only with --accept-loss");
  if (!pruned)
    warnings.push_back("cannot remove old backups: " + pruned.error().context);
  else if (!pruned->damaged.empty())
    warnings.push_back(fmt::format("objects are missing or corrupt in {}; see burrow backup list and burrow backup "
                                   "delete",
                                   human_count(pruned->damaged.size(), "backup")));
  if (pruned && !pruned->overdue.empty())
    warnings.push_back(fmt::format("an interrupted restore needs {}, which retention would have deleted; repeat that "
                                   "restore, or give it up with burrow backup delete",
                                   fmt::join(pruned->overdue, ", ")));
  for (const auto& warning : warnings) spdlog::warn("{}", warning);
  return fmt::format("{}", fmt::join(warnings, "; "));
}

/// The same for a restore.
std::string restore_warning(const backup::tenant_restore_options& options, const backup::tenant_restore_counts& counts,
                            const std::string& number_warning) {
  std::vector<std::string> warnings;
  if (!number_warning.empty()) warnings.push_back(number_warning);
  if (options.earlier_plan.is_truncated)
    warnings.emplace_back("the interrupted restore could not record all messages that the queue still had, so those "
                          "that workers have acknowledged since may have been restored");
  if (counts.drops_dead_letter_rule)
    warnings.push_back("the setting dead_letter is left out, because it names " + options.as_queue + " itself");
  if (counts.paused_subscriptions > 0)
    warnings.push_back(fmt::format("the topic's subscriptions are restored paused, and without their backlogs; resume "
                                   "them with burrow subscription resume {}/{} --all",
                                   options.as, options.as_queue));
  if (const auto& missing = counts.missing_schedules; !missing.empty())
    warnings.push_back(fmt::format("the queue lacks {} of the backup: {}", human_count(missing.size(), "schedule"),
                                   one_line(fmt::format("{}", fmt::join(missing, ", ")), 500)));
  if (const auto& missing = counts.missing_subscriptions; !missing.empty())
    warnings.push_back(fmt::format("the queue lacks {} of the backup: {}", human_count(missing.size(), "subscription"),
                                   one_line(fmt::format("{}", fmt::join(missing, ", ")), 500)));
  return fmt::format("{}", fmt::join(warnings, "; "));
}

/// The fields of a status that the record of the last backup has too.
nlohmann::ordered_json backup_fields(const backup::manifest& created) {
  auto missing = nlohmann::ordered_json::array();
  for (const auto shard : created.missing) missing.push_back(shard.value);
  return {{"id", created.id},
          {"created", time_text(created.created.ms / 1000)},
          {"bytes", created.bytes()},
          {"not_whole", missing}};
}

} // namespace

result<hash128> cluster_backups::begin_series(leased_job& work, backup::target& to, const backup_request& request,
                                              backup_registry::values& values) {
  backup::series_evidence evidence{o_.identity.cluster,
                                   backup::decode_series_record(values[backup::series_key]),
                                   {values[backup::sealed_key]},
                                   time_of_last_backup(values),
                                   {{o_.identity.node, decode_directory_identity(describe_directory(o_.values.data))}}};
  for (const auto& [node, reply] : work.ask_other_nodes(codec::simple_query::directory_identity))
    evidence.directories.emplace(node, decode_directory_identity(reply));
  const auto objects = to.list();
  if (!objects) return objects.error();
  const hash128 unused_id{random_number(), random_number()};
  const auto record = backup::choose_series(evidence, *objects, unused_id);
  // Without its mount, the backup would go to another disk than the earlier ones. In a cluster another node may
  // have written those. A single node knows its mount, so a script may move its backups away.
  const auto may_lack_mount = [&] {
    const auto& mount = values[scheduled_mount_key];
    if (evidence.directories.size() > 1) return true;
    // 0.3.0 recorded its target, but not the mount.
    if (mount.empty()) return !values[scheduled_target_key].empty() && mount_point_of(request.target) == "/";
    return mount.size() > 1 && !(mount_point_of(request.target) + '/').starts_with(mount + '/');
  };
  if (request.is_scheduled && !is_s3(request.target) && objects->empty() &&
      is_configured_target(last_scheduled_target(values)) && may_lack_mount())
    return error{errc::config_invalid,
                 fmt::format("{} lacks the previous backup on node {}; mount it on every node, or run burrow backup "
                             "create if it was emptied on purpose",
                             request.target, o_.values.node)};
  if (record.series == unused_id)
    spdlog::warn("this cluster was copied or rolled back, so it starts a new series of backups and deletes none of "
                 "the earlier ones; see burrow backup list {}",
                 request.target);
  if (record != evidence.stored)
    if (auto noted = write_patiently(work, registry_, backup::series_key, backup::encode(record)); !noted)
      return noted.error();
  return record.series;
}

result<nlohmann::ordered_json> cluster_backups::run_backup(leased_job& work, backup::target& to,
                                                           const backup_request& request) {
  backup::create_options options;
  options.routing = {o_.identity.shards, o_.identity.shards_per_tenant};
  options.program = version_text;
  for (std::uint16_t n = 0; n <= o_.identity.shards; ++n) options.shards.push_back({n});
  options.partial = request.partial;
  auto values = registry_.read();
  for (int tries = 0; !values && tries < registry_tries_max && work.pause(registry_pause); ++tries)
    values = registry_.read();
  if (!values) return values.error();
  const auto series = begin_series(work, to, request, *values);
  if (!series) return series.error();
  options.cluster = *series;
  options.full = request.full;
  // The id is recorded first, so that a crash cannot make this backup look like that of a copy.
  backup::sealed_ids sealed{(*values)[backup::sealed_key]};
  options.before_seal = [&](const std::string& id) {
    sealed = sealed.with(id);
    return write_patiently(work, registry_, backup::sealed_key, sealed.text);
  };
  const bool is_scheduled_target = is_configured_target(request.target);
  const auto* const check_key = is_scheduled_target ? backup::checked_key : backup::checked_elsewhere_key;
  backup::shared_check check{(*values)[check_key]};
  const auto created = backup::create_backup(work, to, options, &check);

  // A target that timed out may still store the manifest, so its objects are left to the next backup.
  if (created.code() == errc::io_failed) return created.error();
  // After another failure this only removes the objects that were left behind.
  backup::prune_options pruning{*series, 0, [&](std::string_view id) { return sealed.covers(id); }};
  if (created && is_scheduled_target) {
    pruning.keep = o_.values.backup_keep;
    const duration max_age = std::chrono::seconds(o_.values.backup_max_age);
    if (max_age > duration{0}) pruning.expired_before = {work.now().ms - max_age.count()};
  }
  const auto pruned = prune_unused(work, to, std::move(pruning));
  if (!created) return created.error();
  static_cast<void>(registry_.write(check_key, check.after)); // or else the next backup checks the same part

  auto fields = backup_fields(*created);
  if (created->missing.empty()) {
    auto last = fields;
    last.update({{"unix", work.now().ms / 1000}, {"directory", request.target}, {"seconds", work.status()["seconds"]}});
    record_success(work, last, is_scheduled_target);
  }
  fields.update({{"bytes_done", created->bytes()}, {"messages", created->messages()}});
  if (!check.damaged.empty()) fields["damaged_objects"] = check.damaged.size();
  if (auto warning = backup_warning(check, *created, pruned); !warning.empty()) fields["warning"] = std::move(warning);
  return fields;
}

void cluster_backups::record_success(leased_job& work, const json& last, bool is_scheduled_target) {
  history_.remember(last);
  auto written =
      write_patiently(work, registry_, backup::last_key, last.dump(-1, ' ', false, json::error_handler_t::replace));
  if (written && is_scheduled_target && !is_s3(o_.values.backup_to))
    written = write_patiently(work, registry_, scheduled_mount_key, mount_point_of(o_.values.backup_to));
  if (written && is_scheduled_target)
    written = write_patiently(work, registry_, backup::scheduled_key, std::to_string(work.began().ms));
  if (written && is_scheduled_target)
    written = write_patiently(work, registry_, scheduled_target_key, o_.values.backup_to);
  if (!written) spdlog::warn("cannot record the backup in the cluster: {}", written.error().context);
  static_cast<void>(others_.ask_all(codec::simple_query::backup_finished));
}

result<std::uint64_t> cluster_backups::tenant_in_service(const tenant_id& account) const {
  // This node's copy of the table may be behind the node that removes tenants.
  const auto index = identity::page_of(account);
  const auto stored = burrow::read_registry(system_, o_.metadata, {identity::page_key(index)});
  if (!stored) return error{errc::unavailable, "the metadata shard did not respond; retry later"};
  if (stored->empty()) return std::uint64_t{0};
  auto page = codec::decode_identity_page(index, stored->front().second);
  if (!page) return error{errc::unavailable, "shard 0 has tenants that this version cannot read"};
  const auto* const tenant = page->find_tenant(account);
  if (tenant == nullptr) return std::uint64_t{0};
  if (!tenant->deleted) return tenant->number;
  return error{errc::unavailable,
               fmt::format("tenant {} is being deleted, which would remove the restored messages too; wait until "
                           "burrow tenant list no longer shows it (10 minutes after its last request, or longer with a "
                           "larger dedupe_window or a redrive task), or restore into another account with --as",
                           account)};
}

result<void> cluster_backups::check_account_is_empty(const tenant_id& account) const {
  const auto usage = ask_usage_of(o_.shards, account);
  if (!usage.exact) return error{errc::unavailable, "a shard did not respond; retry later"};
  const auto found = usage.accounts.find(account);
  if (found == usage.accounts.end() || found->second.messages == 0) return {};
  return error{errc::config_invalid,
               fmt::format("account {} holds {}; restore into an empty account with --as, or add the missing messages "
                           "of one queue with --queue",
                           account, human_count(found->second.messages, "message"))};
}

result<backup::tenant_restore_counts>
cluster_backups::stage_and_restore(leased_job& work, backup::target& from, const backup::manifest& manifest,
                                   const backup::tenant_restore_options& options) {
  rocks_options staging;
  staging.directory = staging_directory();
  staging.block_cache_bytes = 8 * limits::mib;
  staging.write_buffer_bytes = 32 * limits::mib;
  const auto scratch = rocks_store::open(staging);
  return scratch ? backup::restore_tenant(work, from, manifest, **scratch, options) : scratch.error();
}

std::string cluster_backups::restore_account_numbers(backup::target& from, const backup::manifest& manifest,
                                                     const tenant_restore_request& request,
                                                     std::uint64_t current_number) const {
  // Without authentication, every number is valid.
  if (!request.queue.empty() || o_.values.auth == "none") return {};
  auto numbers = read_account_numbers(from, manifest, request.tenant);
  if (!numbers)
    return "stored ARNs and queue URLs may fail, because the old account number is unknown: " + numbers.error().context;
  std::erase(*numbers, current_number);
  if (numbers->empty()) return {};
  const auto added = add_account_aliases(o_.tenants, request.as, *numbers);
  if (added) return {};
  const auto reason = added.error().context.empty() ? std::string(to_string(added.code())) : added.error().context;
  return fmt::format("ARNs and queue URLs with the old account number will fail ({}); to keep them, give tenant {} the "
                     "field numbers: [{:012}] with burrow apply",
                     reason, request.as, fmt::join(*numbers, ", "));
}

result<nlohmann::ordered_json> cluster_backups::run_restore(leased_job& work, backup::target& from,
                                                            const tenant_restore_request& request) {
  // Shards accept arrivals even when they refuse inserts, and the staging store uses the same disk.
  work.guard = [this]() -> result<void> {
    if (o_.store->space().free >= o_.values.disk_low) return {};
    return error{errc::no_space, "this node's disk is nearly full; free some space, then repeat the command"};
  };
  auto outcome = [&]() -> result<json> {
    if (!is_store_copy(request.target)) return restore_from(work, from, request);
    const auto converted = convert_store_copy(work, request.target, staging_directory(), o_.values.disk_low);
    if (!converted) return converted.error();
    return restore_from(work, **converted, request);
  }();
  remove_staging();
  return outcome;
}

result<nlohmann::ordered_json> cluster_backups::restore_from(leased_job& work, backup::target& from,
                                                             const tenant_restore_request& request) {
  const auto tenant = tenant_in_service(request.as);
  if (!tenant) return tenant.error();
  backup::tenant_restore_options options{.tenant = request.tenant,
                                         .as = request.as,
                                         .routing = {o_.identity.shards, o_.identity.shards_per_tenant},
                                         .restarts_ttl = request.restarts_ttl,
                                         .partitions_max = o_.values.partitions,
                                         .accepts_loss = request.accepts_loss,
                                         .queue = request.queue,
                                         .as_queue = request.as_queue,
                                         .is_dry_run = request.is_dry_run};
  backup::restore_journal journal(work, options);
  if (auto opened = journal.open(*tenant, request.starts_over); !opened) return opened.error();
  const auto manifest = journal.choose_backup(from, request.id);
  if (!manifest) return manifest.error();
  const auto continues = journal.prepare(manifest->id);
  if (!continues) return continues.error();
  if (!*continues && request.queue.empty())
    if (auto empty = check_account_is_empty(request.as); !empty) return empty.error();
  const auto counts = stage_and_restore(work, from, *manifest, options);
  if (!counts) return counts.error();
  const auto tenant_now = tenant_in_service(request.as);
  if (!tenant_now) return tenant_now.error();
  const bool was_deleted = *tenant != 0 && *tenant_now != *tenant;
  const auto number_warning = was_deleted ? "" : restore_account_numbers(from, *manifest, request, *tenant_now);
  if (auto finished = journal.finish(); !finished) return finished.error();
  if (was_deleted)
    return error{errc::unavailable, "tenant " + request.as + " was deleted during the restore, with the messages"};
  json fields{{"id", manifest->id},
              {"created", time_text(manifest->created.ms / 1000)},
              {"bytes_done", work.status()["bytes"]},
              {"queues", counts->queues},
              {"messages", counts->messages},
              {"expired", counts->expired}};
  if (!request.queue.empty()) fields["present"] = counts->present;
  if (*continues) fields["continued"] = true;
  if (auto warning = restore_warning(options, *counts, number_warning); !warning.empty())
    fields["warning"] = std::move(warning);
  if (counts->restored_earlier > 0) fields["restored_earlier"] = counts->restored_earlier;
  if (!request.is_dry_run) o_.metrics->messages_restored(counts->messages);
  if (counts->damage.shards.empty()) return fields;
  // The status must fit into one value of the registry.
  constexpr std::size_t listed_max = 40;
  fields["loss"] = loss_json(counts->damage, listed_max);
  for (const auto& one : counts->damage.lost)
    spdlog::warn("not restored: message {} of {}/{}", one.id, one.queue.tenant, one.queue.queue);
  return fields;
}

void cluster_backups::remove_staging() const {
  std::error_code cause;
  std::filesystem::remove_all(staging_directory(), cause);
  if (cause) spdlog::warn("cannot remove {}: {}", staging_directory(), cause.message());
}

} // namespace burrow
