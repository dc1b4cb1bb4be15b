#include "node/admin/doctor/doctor.hpp"

#include "cluster/storage/format.hpp"
#include "cluster/storage/keys.hpp"
#include "node/admin/doctor/recent_counters.hpp"
#include "node/base/files/audit_archive.hpp"
#include "node/base/resource_usage.hpp"
#include "node/base/resources/disk_reserve.hpp"
#include "node/base/resources/file_guard.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <future>
#include <thread>

namespace burrow {
namespace {

constexpr std::uint64_t files_wanted = 32'768;
constexpr double sync_slow_s = 0.1, sync_warn_s = 0.02;
constexpr std::int64_t backup_age_max_s = std::int64_t{26} * 3600;
constexpr auto recent_minutes = recent_counters::window.count();
constexpr int sync_rounds = 8;
constexpr std::chrono::seconds sync_rounds_time{2};
constexpr std::int64_t certificate_warn_s = std::int64_t{14} * 86'400, certificate_bad_s = std::int64_t{2} * 86'400;

class examiner {
 public:
  explicit examiner(const doctor_facts& facts)
      : f(facts) {}

  std::vector<finding> run() {
    disk();
    audit_log();
    sync();
    files();
    clock();
    ports();
    certificates();
    https_certificate();
    store();
    shards();
    config();
    refusals();
    backup();
    return std::move(out);
  }

 private:
  void say(severity how, const char* check, std::string object, std::string evidence, std::string advice = {}) {
    out.push_back({how, check, std::move(object), std::move(evidence), std::move(advice), {}});
  }

  void disk() {
    const auto& s = f.with;
    if (f.disk_total == 0)
      return say(severity::bad, "disk", s.data, "cannot read the free space", "check that the directory exists");
    const auto low = disk_reserve_of(s, f.disk_total, f.table_bytes);
    const auto seen =
        fmt::format("{} free, {} % used; inserts stop below {}, all writes below {}", human_size(f.disk_free),
                    used_per_cent(f.disk_used, f.disk_free), human_size(low), human_size(s.disk_stop));
    if (f.disk_free < s.disk_stop)
      return say(severity::bad, "disk", s.data, seen, "free disk space: all writes are rejected");
    if (f.disk_free < low)
      return say(severity::bad, "disk", s.data, seen,
                 f.member ? "free disk space: inserts are rejected where a majority of a shard's disks is low"
                          : "free disk space: inserts are rejected");
    if (f.disk_free < 2 * low) return say(severity::warn, "disk", s.data, seen, "free disk space before inserts stop");
    say(severity::ok, "disk", s.data, seen);
  }

  /// Keeping the log is no fault. The check of the disk warns before the space runs out.
  void audit_log() {
    constexpr std::uint64_t large_bytes = 1ULL << 30U;
    if (f.audit_bytes <= std::min(large_bytes, f.disk_total / 20)) return;
    say(severity::ok, "audit", f.with.data, "the audit log and its archive take " + human_size(f.audit_bytes),
        "move old files out of audit-archive, or limit their age, as with log.audit_keep = 365d");
  }

  void sync() {
    if (f.disk_hung)
      return say(severity::bad, "sync", f.with.data, "the disk is hung: writes do not complete",
                 "check the disk and the kernel's log; the node recovers by itself when writes complete again");
    if (f.in_memory)
      return say(severity::warn, "sync", f.with.data,
                 "the data directory is in memory (tmpfs): a sync does not make writes durable",
                 "move the data directory to a disk");
    if (f.sync_seconds.empty())
      return say(severity::bad, "sync", f.with.data, "cannot write and sync a file in this directory",
                 "check the permissions and the disk");
    auto sorted = f.sync_seconds;
    std::sort(sorted.begin(), sorted.end());
    const auto median = sorted[sorted.size() / 2];
    const auto seen = fmt::format("a sync takes {:.1f} ms, at most {:.1f} ms", median * 1e3, sorted.back() * 1e3);
    if (median > sync_slow_s)
      say(severity::bad, "sync", f.with.data, seen, "use a faster disk: every write waits for a sync");
    else if (median > sync_warn_s)
      say(severity::warn, "sync", f.with.data, seen, "check whether another workload uses the disk");
    else
      say(severity::ok, "sync", f.with.data, seen);
  }

  void files() {
    if (const auto most = store_files_max(f.files_max); f.store_files > most / 2)
      return say(
          f.store_files >= most ? severity::bad : severity::warn, "files", "store",
          fmt::format("the store has {} files; with {} open files allowed, inserts are refused at {}", f.store_files,
                      f.files_max, most),
          fmt::format(
              "drain the backlog, or raise the limit to {} with LimitNOFILE= in the systemd unit, or with ulimit -n",
              std::max<std::uint64_t>(files_wanted, 4 * f.files_max)));
    const auto seen = fmt::format("{} open files allowed", f.files_max);
    if (f.files_max >= files_wanted) return say(severity::ok, "files", "process", seen);
    say(f.files_max < 4096 ? severity::bad : severity::warn, "files", "process", seen,
        fmt::format("raise the limit to {} with LimitNOFILE= in the systemd unit, or with ulimit -n", files_wanted));
  }

  void clock() {
    if (f.date_lag_s != 0)
      return say(severity::warn, "clock", "step",
                 fmt::format("the clock was stepped by {:+.0f} s; due times and schedules follow a step of more than a "
                             "day only after an hour",
                             f.date_lag_s),
                 "if the clock is wrong, correct it within that hour");
    if (f.clock_step_s != 0)
      return say(
          severity::warn, "clock", "step",
          fmt::format(
              "the clock was stepped by {:+.0f} s within the last hour; due times and schedules have followed it",
              f.clock_step_s),
          "check that the clock is right now, and that a time service keeps it so");
    if (f.time_ahead_s > 0)
      return say(
          severity::warn, "clock", "shard time",
          fmt::format("{:.1f} s ahead of the system clock; shard time runs at half speed until the clock catches up",
                      f.time_ahead_s),
          "correct the system clock; until then, messages and claims take twice as long to expire");
    if (f.clock_disciplined == false)
      return say(severity::warn, "clock", "system", "the kernel reports that the clock is not synchronized",
                 "run a time service such as chrony or systemd-timesyncd; check it with systemctl status");
    if (!f.clock_disciplined)
      return say(severity::warn, "clock", "system",
                 "cannot tell whether the clock is synchronized: the process may not query the kernel",
                 "allow the system calls adjtimex and clock_adjtime, which need no privilege to read the state");
    say(severity::ok, "clock", "system", "synchronized");
  }

  void ports() {
    if (!f.ports_known)
      return say(severity::ok, "ports", "not checked", "the data directory does not record the node's ports",
                 "pass the node's settings: burrow doctor --config FILE");
    for (const auto& taken : f.ports_taken)
      say(severity::bad, "ports", taken, "cannot listen on this address",
          "find the process that uses it with ss -ltnp, or change the setting that names it");
    if (!f.ports_taken.empty()) return;
    auto listeners = f.with.http;
    for (const auto* const addresses : {&f.with.admin, &f.with.sqs, &f.with.zaqar})
      if (!addresses->empty()) listeners += ", " + *addresses;
    say(severity::ok, "ports", std::move(listeners), f.running ? "serving" : "free");
  }

  void certificates() {
    if (!f.member) return;
    const auto& s = f.with;
    if (s.cluster_certificate.empty()) {
      const auto at = parse_endpoint(s.cluster.empty() ? cluster_default : s.cluster);
      if (at && is_loopback(at->host))
        return say(severity::ok, "certificates", "cluster", "none; the cluster listens only on loopback");
      return say(severity::bad, "certificates", "cluster",
                 "none: anyone who reaches the cluster's ports can exhaust this node's memory and act as a peer",
                 "run burrow cert ca and burrow cert node, then set cluster_certificate, cluster_key and cluster_ca on "
                 "every node");
    }
    if (!f.certificate_problem.empty())
      return say(severity::bad, "certificates", s.cluster_certificate, f.certificate_problem,
                 "replace the files: create them with burrow cert node, and check them with burrow cert show");
    certificate_state(s.cluster_certificate, f.certificate_reloads_failed, f.certificate_until_unix,
                      "renew it with burrow cert node and replace the old files; no restart is needed");
  }

  void https_certificate() {
    const auto& path = f.with.tls_certificate;
    if (path.empty()) return;
    if (!f.https_problem.empty())
      return say(severity::bad, "certificates", path, f.https_problem,
                 "replace the files of tls.certificate and tls.key, and check them with burrow cert show");
    certificate_state(path, f.https_reload_failing, f.https_until_unix,
                      "renew the HTTPS certificate and replace the old files; no restart is needed");
  }

  void certificate_state(const std::string& path, bool reload_failing, std::optional<std::int64_t> until_unix,
                         const char* how_to_renew) {
    if (reload_failing)
      say(severity::warn, "certificates", path, "the changed files could not be loaded",
          "see the log for the file and the error; the node keeps using the last valid files");
    if (!until_unix)
      return say(severity::warn, "certificates", path, "the expiry date is unknown", "burrow cert show " + path);
    const auto left = *until_unix - f.now_unix;
    const auto seen = left <= 0 ? "the certificate or its CA has expired: new connections fail"
                                : fmt::format("expires in {}", human_time(static_cast<double>(left)));
    if (left < certificate_warn_s)
      return say(left < certificate_bad_s ? severity::bad : severity::warn, "certificates", path, seen, how_to_renew);
    say(severity::ok, "certificates", path, seen);
  }

  void store() {
    const auto& where = f.with.data;
    if (f.restore_unfinished)
      return say(severity::bad, "store", where, "a restore into this directory did not finish",
                 "remove the directory and restore again");
    if (!f.store_problem.empty())
      return say(severity::bad, "store", where, f.store_problem,
                 "find the cause, then restore a backup, or continue with the readable data: burrow serve "
                 "--accept-loss \"reason\"");
    if (f.format != 0 && !keys::reads_format(f.format))
      return say(severity::bad, "store", where,
                 fmt::format("format {}, but this version reads only formats up to {}", f.format, keys::format_latest),
                 "use the version of burrow that wrote it");
    if (f.stalls > 0)
      return say(severity::warn, "store", where,
                 fmt::format("writes were throttled {} times in the last {} minutes", f.stalls, recent_minutes),
                 "check whether the disk is fast enough for the load; raise store.write_buffer and store.wal");
    say(severity::ok, "store", where, f.format == 0 ? "nothing stored yet" : fmt::format("format {}", f.format));
  }

  void shards() {
    for (const auto& [shard, why] : f.damaged)
      say(severity::bad, "shards", fmt::format("shard {}", shard), "damaged: " + why,
          fmt::format("check the disk{} restore a backup, or stop the node and keep the readable data: burrow shard "
                      "repair {} --accept-loss \"reason\" --data {}",
                      f.member ? ". If other nodes have this shard, the replica is replaced automatically. If not,"
                               : ", then",
                      shard, f.with.data));
    for (const auto& [shard, why] : f.quarantined)
      say(severity::bad, "shards", fmt::format("shard {}", shard), why,
          "report this bug; once you have a version that can apply the entry, stop the node, remove APPLYING from the "
          "data directory, and start it");
    if (f.damaged.empty() && f.unchecked)
      say(severity::warn, "shards", "UNCHECKED", "data loss was accepted, and some shards have not been verified since",
          "start the node to verify them");
    else if (f.damaged.empty() && f.quarantined.empty())
      say(severity::ok, "shards", "all", f.running ? "in service" : "no shard is known to be out of service");
  }

  void config() {
    const auto& s = f.with;
    const auto before = out.size();
    if (s.insecure_http)
      say(severity::warn, "config", "insecure_http",
          s.auth == "none" ? "authentication is off: anyone who reaches the ports has full access to all accounts"
                           : "TLS is off: anyone on the network path can read keys and messages",
          "set auth = keys and use https:// addresses, or listen on loopback behind a TLS proxy");
    if (s.auth != "none" && f.member && s.cluster_certificate.empty() && s.insecure_cluster)
      say(severity::warn, "config", "insecure_cluster", "anyone who poses as a node gets access without a key",
          "give the nodes certificates: burrow cert --help");
    if (!s.accept_loss.empty())
      say(severity::warn, "config", "accept_loss", "still set: the next lost write would be accepted silently",
          "remove it from the configuration");
    if (s.disk_low < s.disk_stop + working_space_of(s))
      say(severity::warn, "config", "disk.low", "the log and two compactions do not fit between disk.stop and disk.low",
          fmt::format("set it to at least {}", human_size(s.disk_stop + working_space_of(s))));
    if (s.http_metrics && s.auth == "none")
      say(severity::warn, "config", "http.metrics", "the public listeners expose the traffic metrics of all tenants",
          "read the metrics from the admin listener, or set auth = keys");
    if (out.size() == before) say(severity::ok, "config", "settings", "no problems found");
  }

  void refusals() {
    if (!f.running) return;
    for (const auto& [name, times] : f.refusals)
      say(severity::warn, "refusals", name, fmt::format("{:.0f} in the last {} minutes", times, recent_minutes),
          name.starts_with("burrow_restarts")
              ? "see the log for the actor that failed and the reason"
              : "the node reached a limit; check the load, the limits.* settings and the manual's list of metrics");
    if (f.refusals.empty())
      say(severity::ok, "refusals", "requests",
          fmt::format("no request was rejected by a node limit in the last {} minutes", recent_minutes));
  }

  void backup() {
    const auto every = static_cast<std::int64_t>(f.with.backup_every);
    const char* advice = every > 0 ? "see burrow backup status, and the log of the node that leads shard 0"
                                   : "burrow backup create DIRECTORY --incremental, or set backup.to and backup.every";
    if (!f.backup_unix) return say(severity::warn, "backup", f.with.data, "no backup has been created", advice);
    const auto age = std::max<std::int64_t>(0, f.now_unix - *f.backup_unix);
    const auto seen = fmt::format("the last backup is {} old", human_time(static_cast<double>(age)));
    if (age > (every > 0 ? 2 * every : backup_age_max_s))
      say(severity::warn, "backup", f.with.data, seen, advice);
    else
      say(severity::ok, "backup", f.with.data, seen);
  }

  const doctor_facts& f;
  std::vector<finding> out;
};

/// A file of one block, written and synced again and again.
std::vector<double> time_syncs(const std::string& directory) {
  std::vector<double> out;
  const auto path = directory + "/doctor.tmp";
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return out;
  const std::string block(4096, 'x');
  const auto until = std::chrono::steady_clock::now() + sync_rounds_time;
  for (int i = 0; i < sync_rounds && std::chrono::steady_clock::now() < until; ++i) {
    const auto began = std::chrono::steady_clock::now();
    if (::pwrite(file, block.data(), block.size(), 0) < 0 || ::fdatasync(file) != 0) {
      out.clear();
      break;
    }
    out.push_back(std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count());
  }
  ::close(file);
  ::unlink(path.c_str());
  return out;
}

/// No value: the syncs did not finish in time. Their thread is then left to wait for the disk.
std::optional<std::vector<double>> time_syncs_within(const std::string& directory, std::chrono::seconds limit) {
  std::packaged_task<std::vector<double>()> task([directory] { return time_syncs(directory); });
  auto times = task.get_future();
  std::thread(std::move(task)).detach();
  if (times.wait_for(limit) != std::future_status::ready) return std::nullopt;
  return times.get();
}

} // namespace

doctor_facts machine_facts(const settings& with, bool disk_hung) {
  doctor_facts out;
  out.with = with;
  out.now_unix = std::time(nullptr);
  const auto disk = read_disk_usage(with.data);
  out.disk_free = disk.available;
  out.disk_total = disk.size;
  out.disk_used = disk.used;
  out.store_files = count_store_files(with.data);
  out.table_bytes = read_table_bytes(with.data);
  out.audit_bytes = audit_log_bytes(with.data);
  struct statfs kind {};
  if (::statfs(with.data.c_str(), &kind) == 0) out.in_memory = kind.f_type == TMPFS_MAGIC || kind.f_type == RAMFS_MAGIC;
  // The rounds stop after sync_rounds_time, so only a single sync that exceeds disk.timeout reaches this limit.
  const auto limit = std::chrono::seconds(with.disk_timeout) + sync_rounds_time;
  auto times = disk_hung ? std::nullopt : time_syncs_within(with.data, limit);
  out.disk_hung = !times;
  if (times) out.sync_seconds = std::move(*times);
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0) out.files_max = files.rlim_max; // a start raises it to this
  timex state{};
  if (const int told = ::adjtimex(&state); told >= 0) out.clock_disciplined = told != TIME_ERROR;
  return out;
}

std::vector<finding> diagnose(const doctor_facts& facts) { return examiner(facts).run(); }

severity worst(const std::vector<finding>& all) {
  severity out = severity::ok;
  for (const auto& one : all) out = std::max(out, one.how);
  return out;
}

std::string_view word_of(severity how) { return how == severity::bad ? "bad" : how == severity::warn ? "warn" : "ok"; }

nlohmann::ordered_json to_json(const std::vector<finding>& all) {
  nlohmann::ordered_json out{{"verdict", word_of(worst(all))}, {"findings", nlohmann::ordered_json::array()}};
  for (const auto& one : all)
    out["findings"].push_back({{"severity", word_of(one.how)},
                               {"check", one.check},
                               {"node", one.node.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(one.node)},
                               {"object", one.object},
                               {"evidence", one.evidence},
                               {"advice", one.advice}});
  return out;
}

std::optional<std::vector<finding>> findings_of(const nlohmann::ordered_json& all) {
  if (!all.is_object() || !all.contains("findings") || !all["findings"].is_array()) return std::nullopt;
  std::vector<finding> out;
  for (const auto& one : all["findings"]) {
    const auto text = [&](const char* key) {
      return one.is_object() && one.contains(key) && one[key].is_string() ? one[key].get<std::string>() : std::string{};
    };
    const auto how = text("severity");
    out.push_back({how == "bad"    ? severity::bad
                   : how == "warn" ? severity::warn
                                   : severity::ok,
                   text("check"), text("object"), text("evidence"), text("advice"), text("node")});
  }
  return out;
}

} // namespace burrow
