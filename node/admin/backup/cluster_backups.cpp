#include "node/admin/backup/cluster_backups.hpp"

#include "actors/text/json_document.hpp"
#include "node/admin/backup/leased_job.hpp"
#include "node/admin/common/actor_shards.hpp"
#include "node/base/files/durable_file.hpp"
#include "node/base/node_metrics.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"

#include <prometheus/gauge.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>

namespace burrow {
namespace {

constexpr duration busy_watch_interval{1'000}, schedule_watch_interval{60'000};
/// For a node that has missed `backup_finished`.
constexpr duration idle_watch_interval{600'000};

result<void> check_restore_source(const std::string& directory) {
  std::error_code ignored;
  if (std::filesystem::exists(directory + "/manifest.json", ignored))
    return error{errc::config_invalid,
                 "this folder is only a part of a cluster backup; pass its parent, and the folder's name as --id"};
  return {};
}

std::set<shard_id> shards_led(const std::optional<node_status>& status) {
  std::set<shard_id> led;
  if (!status) return led;
  for (const auto& shard : status->shards)
    if (shard.running && shard.replica.leads) led.insert(shard.shard);
  return led;
}

/// Includes the moment after a copy, in which the command that waits for it reads the outcome.
bool is_busy_with_store_copy(const backup_task& copies, instant now) {
  constexpr std::int64_t pause_s = 2;
  const auto status = copies.status();
  if (status.at("state") == "running") return true;
  const auto& last = status.at("last");
  if (!last.is_object() || last.contains("id")) return false;
  const auto age_s = now.ms / 1000 - last.value("unix", std::int64_t{0});
  return age_s >= 0 && age_s <= pause_s;
}

} // namespace

cluster_backups::cluster_backups(job_runner& jobs, caf::actor_system& system, const other_nodes& others,
                                 backup_task& history, cluster_backup_options options)
    : jobs_(jobs)
    , system_(system)
    , others_(others)
    , history_(history)
    , o_(std::move(options))
    , registry_(o_.shards)
    , checkpoints_(o_.values.data, o_.store, [this] { return shards_led(ask_status(system_, o_.supervisor)); })
    , failing_(backup_failing_gauge(*o_.registry)) {
  remove_staging();
  // This records the path, in case the directory is renamed before its next backup.
  if (history_.last().is_object()) static_cast<void>(describe_directory(o_.values.data));
  // A single node without backup.to has nothing to watch.
  if (o_.metadata.router || !o_.values.backup_to.empty())
    watcher_ = jobs_.start_permanent([this](job& thread) { watch(thread); });
}

std::shared_ptr<leased_job> cluster_backups::running() const {
  const std::lock_guard lock(mutex_);
  return running_ ? latest_ : nullptr;
}

bool cluster_backups::is_configured_target(const std::string& target) const {
  const auto trimmed = [](std::string_view text) { return text.substr(0, text.find_last_not_of('/') + 1); };
  return !o_.values.backup_to.empty() && trimmed(target) == trimmed(o_.values.backup_to);
}

void cluster_backups::wake_watcher() {
  if (watcher_) watcher_->wake();
}

std::string cluster_backups::reply_to(const codec::checkpoint_query& query) {
  const bool had_checkpoint = checkpoints_.cut().has_value();
  auto reply = checkpoints_.reply_to(query);
  if (!had_checkpoint) wake_watcher();
  return reply;
}

// ---- problems

std::string cluster_backups::problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

void cluster_backups::show_problem(std::string text) {
  if (o_.values.backup_to.empty()) return;
  const std::lock_guard lock(mutex_);
  problem_ = std::move(text);
  failing_.Set(problem_.empty() ? 0 : 1);
}

/// An empty text clears the problem.
void cluster_backups::record_problem(const std::string& text) {
  constexpr std::size_t columns_max = 1000;
  const auto shown = one_line(text, columns_max);
  if (const auto written = registry_.write(backup::problem_key, shown); !written)
    spdlog::warn("cannot record the outcome of the backup in the cluster: {}", written.error().context);
  show_problem(shown);
  static_cast<void>(others_.ask_all(codec::simple_query::backup_finished));
}

// ---- starting and finishing

target_options cluster_backups::target_at(const std::string& location) const {
  target_options options{location, o_.values.backup_s3_config, o_.values.disk_low};
  options.key_file = o_.values.backup_key_file;
  options.on_retry = [](const std::string& reason) { spdlog::warn("{}; retrying", reason); };
  return options;
}

result<void> cluster_backups::check_target(const std::string& target, bool writes) const {
  if (!is_s3(target)) {
    if (!target.starts_with('/'))
      return error{errc::config_invalid,
                   "the target must be an absolute path on the node's host, or s3://BUCKET/PREFIX"};
    if (lies_in(target, o_.values.data))
      return error{errc::config_invalid, "the directory must be outside the node's data directory"};
    if (auto usable = writes ? result<void>{} : check_restore_source(target); !usable) return usable;
    if (auto prepared = writes ? prepare_directory_target(target) : result<void>{}; !prepared) return prepared;
  }
  const auto opened = open_target(target_at(target));
  return opened ? result<void>{} : opened.error();
}

result<void> cluster_backups::start_backup(const backup_request& request) {
  if (is_running()) return errc::busy;
  if (auto usable = check_target(request.target, true); !usable) return usable;
  return start({"backup-create", request.who, "begins", request.request_id, {{"directory", request.target}}},
               {{"kind", "backup"}, {"directory", request.target}},
               [this, request](leased_job& work, backup::target& to) { return run_backup(work, to, request); });
}

result<void> cluster_backups::start_restore(const tenant_restore_request& request) {
  if (auto usable = check_target(request.target, false); !usable) return usable;
  if (const auto tenant = tenant_in_service(request.as); !tenant) return tenant.error();
  audit_event event{"tenant-restore",
                    request.who,
                    "begins",
                    request.request_id,
                    {{"directory", request.target}, {"tenant", request.tenant}, {"as", request.as}}};
  if (!request.queue.empty())
    event.facts.insert(event.facts.end(), {{"queue", request.queue}, {"as_queue", request.as_queue}});
  json status{{"kind", "restore"}};
  for (const auto& [name, value] : event.facts) status[name] = value;
  if (request.is_dry_run) {
    event.facts.emplace_back("dry_run", "true");
    status["dry_run"] = true;
  }
  return start(std::move(event), std::move(status),
               [this, request](leased_job& work, backup::target& from) { return run_restore(work, from, request); });
}

result<void> cluster_backups::start(audit_event event, json status, job_body body) {
  const std::lock_guard one_at_a_time(starting_);
  if (is_running()) return errc::busy;
  const std::string location = status["directory"];
  status.update({{"node", o_.values.node}, {"created", time_text(read_clocks().wall.ms / 1000)}});
  const auto work = std::make_shared<leased_job>(
      leased_job_parts{o_.shards, registry_, others_, checkpoints_, o_.identity.node, o_.values.backup_rate},
      std::move(status));
  if (auto acquired = work->acquire(); !acquired) return acquired;
  {
    const std::lock_guard lock(mutex_);
    latest_ = work;
    running_ = true;
  }
  const auto run = [this, work, event, location, body = std::move(body)](job& thread) {
    work->run_in(thread);
    // After a cancellation, requests still get the time that they need to clean up.
    auto options = target_at(location);
    options.keep_going = [&work] { return work->keep_lease(); };
    options.keep_retrying = [&work] { return !work->is_cancelled(); };
    const auto target = open_target(std::move(options));
    const auto outcome = target ? body(*work, **target) : target.error();
    if (work->status()["kind"] == "backup" && is_configured_target(location) && !work->is_cancelled() &&
        !thread.is_cancelled())
      record_problem(outcome ? outcome->value("warning", "") : "the latest backup failed: " + outcome.error().context);
    conclude(*work, event, outcome);
  };
  auto started = o_.audit->write(event);
  if (started && !jobs_.start(run)) started = error{errc::io_failed, "cannot start the job; see the node's log"};
  if (!started) conclude(*work, std::move(event), started.error());
  if (watcher_) watcher_->wake();
  return started;
}

void cluster_backups::conclude(leased_job& work, audit_event event, const result<json>& outcome) {
  const bool cancelled = !outcome && work.is_cancelled();
  event.outcome = outcome ? "done" : cancelled ? "cancelled" : "failed";
  auto fields = outcome ? *outcome : json{{"why", outcome.error().context}};
  fields["state"] = event.outcome;
  if (outcome.code() == errc::corrupt && work.status()["kind"] == "restore") fields["backup_damaged"] = true;
  if (outcome) {
    event.facts.emplace_back("id", fields.value("id", ""));
    spdlog::info("{} done: backup {} in {}", event.event, event.facts.back().second, event.facts.front().second);
  } else {
    event.facts.emplace_back("why", outcome.error().context);
    spdlog::error("{} {}: {}", event.event, event.outcome, outcome.error().context);
  }
  static_cast<void>(o_.audit->write(event)); // it logs its own failure
  if (work.status()["kind"] == "backup") o_.metrics->backup_ended(outcome.ok(), cancelled);
  work.finish(fields);
  const std::lock_guard lock(mutex_);
  running_ = false;
}

result<void> cluster_backups::cancel(const std::string& who, const std::string& request_id) {
  const audit_event event{"backup-cancel", who, "begins", request_id};
  if (const auto work = running()) {
    static_cast<void>(o_.audit->write(event));
    work->cancel();
    return {};
  }
  auto values = registry_.read();
  if (!values) return values.error();
  const auto lease = backup::decode_lease((*values)[backup::lease_key]);
  if (!lease.is_running(read_clocks().wall)) return {};
  static_cast<void>(o_.audit->write(event));
  return registry_.write(backup::cancel_key, std::to_string(lease.job));
}

nlohmann::ordered_json cluster_backups::status(instant since) {
  // Otherwise a lease that this node has just taken would look like one from before a restart.
  const std::lock_guard not_starting(starting_);
  if (const auto work = running()) {
    // It is finished only when the next job can start.
    auto own = work->status();
    own["state"] = "running";
    return own;
  }
  auto values = read_registry();
  const auto lease = values ? backup::decode_lease((*values)[backup::lease_key]) : backup::lease{};
  {
    const std::lock_guard lock(mutex_);
    if (latest_ && latest_->began() >= std::max(lease.began, since)) return latest_->status();
  }
  auto stored = parse_json(lease.status);
  if (!stored.is_object() || lease.began < since) return nullptr;
  if (!lease.finished && lease.may_be_taken(o_.identity.node, read_clocks().wall))
    stored.update(
        {{"state", "failed"}, {"why", "node " + stored.value("node", "") + " stopped before it had finished"}});
  return stored;
}

// ---- watching

result<backup_registry::values> cluster_backups::read_registry() {
  auto values = registry_.read();
  if (!values) return values;
  history_.remember(parse_json((*values)[backup::last_key]));
  show_problem((*values)[backup::problem_key]);
  return values;
}

void cluster_backups::watch(job& thread) {
  for (auto wait = busy_watch_interval; thread.sleep_for(wait);) wait = watch_once();
}

/// Returns when to look again.
duration cluster_backups::watch_once() {
  // Read before the registry, so that the lease is not older than the checkpoint.
  const auto cut = checkpoints_.cut();
  auto values = read_registry();
  const auto own = ask_status(system_, o_.supervisor);
  if (values) registry_read_ = job::clock::now();
  const bool is_leased = values ? backup::decode_lease((*values)[backup::lease_key]).is_running(read_clocks().wall)
                                : job::clock::now() < registry_read_ + backup::lease_length;
  // A checkpoint keeps the files that compactions replace.
  if (cut && (!is_leased || (own && own->disk_low)))
    static_cast<void>(checkpoints_.reply_to({checkpoint_action::drop, *cut}));
  if (!values || !own || cut || is_leased) return busy_watch_interval;
  return o_.values.backup_every > 0 ? follow_schedule(*values, *own) : idle_watch_interval;
}

duration cluster_backups::follow_schedule(backup_registry::values& values, const node_status& own) {
  const duration every = std::chrono::seconds(o_.values.backup_every);
  const auto interval = std::clamp(every / 4, busy_watch_interval, schedule_watch_interval);
  if (!shards_led(own).contains({0})) return interval;
  const auto now = read_clocks().wall;
  const instant last{static_cast<std::int64_t>(parse_number(values[backup::scheduled_key]).value_or(0))};
  const auto latest_end = std::max(backup::decode_lease(values[backup::lease_key]).until, schedule_failed_);
  const auto due = backup::next_backup_time(last, latest_end, every, now);
  if (now < due) return std::min(interval, due - now);
  if (is_busy_with_store_copy(history_, now)) return busy_watch_interval;
  const auto started =
      start_backup({.target = o_.values.backup_to, .who = "schedule", .request_id = {}, .is_scheduled = true});
  if (!started && started.code() != errc::busy) {
    schedule_failed_ = now;
    o_.metrics->backup_ended(false, false);
    spdlog::error("cannot start the scheduled backup: {}", started.error().context);
    record_problem("the scheduled backup cannot start: " + started.error().context);
  }
  return interval;
}

} // namespace burrow
