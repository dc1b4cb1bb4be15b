// `burrow backup` and `burrow restore`. Creating, watching and cancelling a backup, and restoring a tenant or queue,
// are requests to a node. The other commands read the backup themselves: a single-node backup here, a cluster backup in
// backup/.
#include "node/base/files/durable_file.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/backup/census.hpp"
#include "node/cli/commands/backup/stored_backups.hpp"
#include "node/cli/output/progress.hpp"
#include "node/offline/copy_census.hpp"
#include "node/offline/targets/open_target.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>

namespace burrow {
namespace {

constexpr auto look_every = std::chrono::milliseconds(200);

std::string shards_text(const cli_json& list) {
  std::string out;
  for (const auto& n : list) out += fmt::format("{}{}", out.empty() ? "" : ", ", n.dump());
  return out;
}

/// A directory as a node needs it.
std::string absolute_target(const std::string& location) {
  std::error_code wrong;
  if (is_s3(location)) return 's' + location.substr(1);
  return looks_like_url(location) ? location : std::filesystem::absolute(location, wrong).lexically_normal().string();
}

bool is_cluster_backup(const std::string& location) {
  return looks_like_url(location) || is_directory_target(location);
}

bool is_folder_of_backup(const std::string& location) {
  std::error_code wrong;
  return std::filesystem::exists(location + "/manifest.json", wrong);
}

cli_failure folder_of_backup_failure() {
  return cli_failure(exit_not_found,
                     "this folder is only a part of a cluster backup; pass its parent, and the folder's name as --id");
}

void print_restore_state(const cli_json& s) {
  const auto account = one_line(s.value("as", "?"), 80);
  const bool is_one_queue = s.contains("queue"), is_dry_run = s.value("dry_run", false);
  const auto into = is_one_queue ? account + '/' + one_line(s.value("as_queue", "?"), 80) : "account " + account;
  if (s.value("state", "") == "running")
    return fmt::print("{} {} of {} {} {}\n", is_dry_run ? "comparing" : "restoring",
                      human_size(count_in(s, "bytes_done")), human_size(count_in(s, "bytes")),
                      is_dry_run ? "with" : "into", into);
  const auto queues = is_one_queue ? "" : " in " + human_count(count_in(s, "queues"), "queue");
  const auto messages = count_in(s, "messages") - (is_dry_run ? count_in(s, "restored_earlier") : 0);
  fmt::print("{} {}{} into {}, as of {}\n", is_dry_run ? "dry run   would restore" : "restored ",
             human_count(messages, "message"), queues, into, s.value("created", "?"));
  if (const auto present = count_in(s, "present"); present > 0)
    fmt::print("present   {} left out, because they are not missing\n", human_count(present, "message"));
  if (s.value("continued", false))
    fmt::print("{} an interrupted restore; what it had restored{} is not sent again\n",
               is_dry_run ? "it would continue" : "continued",
               s.contains("restored_earlier") ? " (" + human_count(count_in(s, "restored_earlier"), "message") + ')'
                                              : "");
  if (const auto expired = count_in(s, "expired"); expired > 0)
    fmt::print("expired   {} left out; --ttl restart would restore them\n", human_count(expired, "message"));
  if (s.contains("loss")) print_loss(s.at("loss"));
  if (s.contains("warning")) fmt::print(stderr, "warning: {}\n", s.value("warning", ""));
  if (is_one_queue) return;
  fmt::print(stderr, "any subscriptions are paused; resume them with: burrow subscription resume {} --all\n", account);
  fmt::print(stderr, "any schedules are paused; resume them with: burrow schedule resume {} --all\n", account);
}

/// What a task says of itself, to people; the exit code.
int print_state(const cli_context& context, const cli_json& s) {
  const std::string state = s.value("state", "?");
  const auto failed = [&] { return state == "failed" || state == "cancelled"; };
  const bool partly = !s.value("not_whole", cli_json::array()).empty();
  const bool has_warning = (partly && state == "done") || s.contains("loss");
  const int failure = s.value("dry_run", false) && s.value("backup_damaged", false) ? exit_refused : exit_failed;
  const int code = failed() ? failure : has_warning ? exit_warnings : exit_done;
  if (print_json_list(context, s)) return code;
  const std::string kind = s.value("kind", "backup");
  if (failed()) throw cli_failure(failure, "{} {}: {}", kind, state, s.value("why", ""));
  if (kind == "restore") {
    print_restore_state(s);
    return code;
  }
  if (state == "none") fmt::print("no backup since the node was started\n");
  if (state == "running")
    fmt::print("running   {} of {} into {}\n", human_size(s.value("bytes_done", std::uint64_t{0})),
               human_size(s.value("bytes", std::uint64_t{0})), s.value("directory", "?"));
  if (state == "done")
    fmt::print("done      {} in {} into {}, as of {}\n", human_size(s.value("bytes", std::uint64_t{0})),
               human_time(s.value("seconds", 0.0)), s.value("directory", "?"), s.value("created", "?"));
  if (state == "running" && s.contains("node")) fmt::print("node      {}\n", s.value("node", ""));
  if (s.contains("id") && !s.contains("messages"))
    fmt::print("id        {}\n", s.value("id", ""));
  else if (s.contains("id"))
    fmt::print("id        {}, with {}; {} were copied\n", s.value("id", ""),
               human_count(count_in(s, "messages"), "message"), human_size(count_in(s, "bytes_copied")));
  if (s.contains("damaged_objects"))
    fmt::print("damage    {} of earlier backups; this backup does not depend on them\n",
               human_count(count_in(s, "damaged_objects"), "object"));
  if (s.contains("warning")) fmt::print(stderr, "warning: {}\n", s.value("warning", ""));
  if (partly)
    fmt::print(stderr, "warning: these shards are out of service and were {}: {}\n",
               s.contains("id") ? "left out" : "copied as they are", shards_text(s.at("not_whole")));
  if (const auto readable = s.value("readable_secrets", std::uint64_t{0}); state == "done" && readable > 0)
    fmt::print(stderr,
               "note: the secrets of {} keys are not encrypted in this backup; see burrow cert secrets --help\n",
               readable);
  if (const auto last = s.find("last"); state != "done" && last != s.end() && last->is_object())
    fmt::print("last      {} into {}, as of {}\n", human_size(last->value("bytes", std::uint64_t{0})),
               last->value("directory", "?"), last->value("created", "?"));
  return code;
}

bool has_same_member(const cli_json& left, const cli_json& right, const char* key) {
  return left.value(key, cli_json()) == right.value(key, cli_json());
}

/// Whether the last successful backup began after `job`. Both times are rounded down to seconds.
bool began_after(const cli_json& last, const cli_json& job) {
  const auto began = static_cast<std::int64_t>(last.value("unix", 0.0) - last.value("seconds", 0.0));
  return time_text(began - 1) > text_of(job, "created");
}

/// A node reports only its latest job, and jobs have no id. `created` is the start of a job until it succeeds; then it
/// gets the `id` and the time of its cluster backup.
bool is_same_job(const cli_json& job, const cli_json& latest) {
  for (const char* key : {"kind", "node", "directory", "tenant", "as", "queue", "as_queue", "dry_run"})
    if (!has_same_member(job, latest, key)) return false;
  if (job.contains("id")) return has_same_member(job, latest, "id");
  if (!latest.contains("id")) return has_same_member(job, latest, "created");
  const auto last = latest.value("last", cli_json());
  return text_of(last, "id") != text_of(latest, "id") || !began_after(last, job);
}

/// Whether `job` has created the last successful backup.
bool is_result_of(const cli_json& job, const cli_json& last) {
  if (!last.is_object() || text_of(job, "kind") == "restore" || !has_same_member(job, last, "directory")) return false;
  if (!job.contains("kind")) return has_same_member(job, last, "created"); // a copy of the store
  if (job.contains("id")) return has_same_member(job, last, "id");
  const bool is_new = last != job.value("last", cli_json()) && text_of(last, "created") >= text_of(job, "created");
  return is_new && !began_after(last, job);
}

cli_failure unknown_job_outcome(const std::string& kind) {
  return cli_failure(
      exit_failed,
      "the outcome of this {} is unknown, because the node has restarted or begun another job; see burrow audit", kind);
}

/// `job` is the response to the request that started it.
cli_json read_job(cli_client& client, const cli_json& job) {
  auto latest = client.get("/admin/v1/backup", "state");
  if (is_same_job(job, latest)) return latest;
  const auto last = latest.value("last", cli_json());
  if (!is_result_of(job, last)) throw unknown_job_outcome(job.value("kind", "backup"));
  auto done = job;
  done.update(last);
  done.erase("unix");
  if (!done.contains("messages")) done.erase("bytes_copied"); // the final count is unknown
  done.update({{"state", "done"}, {"bytes_done", count_in(last, "bytes")}, {"last", last}});
  return done;
}

/// Starts a job on the node, and follows it to its end. `kind` is `backup` or `restore`.
int run_job(const cli_context& context, const std::string& kind, const cli_json& request) {
  cli_client client(context);
  const auto begun = json_of(client.send("POST", "/admin/v1/" + kind, {.json = request}), "state");
  if (begun.value("kind", "backup") != kind ||
      (request.contains("directory") && !has_same_member(request, begun, "directory")))
    throw unknown_job_outcome(kind);
  if (context.has("no-wait")) return print_state(context, begun);
  if (!context.quiet)
    fmt::print(stderr,
               "the {} continues if you interrupt this command; see burrow backup status and burrow backup cancel\n",
               kind);
  auto state = begun;
  {
    progress_bar bar(kind, !context.quiet);
    while (text_of(state, "state") == "running") {
      state = read_job(client, begun);
      bar.show(state.value("bytes_done", std::uint64_t{0}), state.value("bytes", std::uint64_t{0}));
      if (text_of(state, "state") == "running") std::this_thread::sleep_for(look_every);
    }
  }
  return print_state(context, state);
}

int create(const cli_context& context) {
  auto request = cli_json::object();
  if (!context.words.empty()) request["directory"] = absolute_target(context.words[0]);
  for (const char* flag : {"incremental", "full", "partial"})
    if (context.has(flag)) request[flag] = true;
  return run_job(context, "backup", request);
}

/// Adds --queue and its --as to the request.
void add_queue_names(cli_context context, cli_json& request) {
  context.words = {context.option("queue")};
  resolve_target(argument_kind::queue, context, retry_policy::none);
  const auto& source = context.target;
  const auto name = context.option("as", source.name);
  const auto destination =
      name.find('/') == std::string::npos ? named_queue{source.account, name} : named_queue::split(name);
  request["tenant"] = source.account;
  request["queue"] = source.name;
  request["as"] = destination.account;
  request["as_queue"] = destination.name;
}

int restore_into_cluster(const cli_context& context) {
  const bool is_one_queue = context.has("queue");
  for (const char* flag : {"data", "keys", "s3-config", "key-file"})
    if (context.has(flag))
      throw cli_failure(exit_usage, "--{} cannot be used with --{}, which asks a running node", flag,
                        is_one_queue ? "queue" : "tenant");
  auto request = cli_json::object();
  for (const char* flag : {"tenant", "as", "id", "ttl"})
    if (context.has(flag)) request[flag] = context.option(flag);
  if (is_one_queue && context.has("tenant"))
    throw cli_failure(exit_usage, "--queue takes ACCOUNT/QUEUE, and cannot be used with --tenant");
  if (is_one_queue) add_queue_names(context, request);
  if (context.has("dry-run")) request["dry_run"] = true;
  if (context.has("start-over")) request["start_over"] = true;
  if (context.has("accept-loss")) request["accept_loss"] = true;
  if (context.has("from")) request["from"] = absolute_target(context.option("from"));
  return run_job(context, "restore", request);
}

int backup_status(const cli_context& context) {
  cli_client client(context);
  const auto state = client.get("/admin/v1/backup", "state");
  const int code = print_state(context, state);
  if (code != exit_done || !state.contains("problem")) return code;
  fmt::print(stderr, "warning: {}\n", state.value("problem", ""));
  return exit_warnings;
}

int cancel(const cli_context& context) {
  cli_client client(context);
  client.send("DELETE", "/admin/v1/backup");
  if (!context.quiet) fmt::print(stderr, "cancellation requested; check the result with burrow backup status\n");
  return exit_done;
}

cli_json facts(const backup_manifest& m) {
  return {{"created", m.created},
          {"node", m.node},
          {"node_id", fmt::format("{:016x}", m.identity.node.value)},
          {"cluster_id", hex_id(m.identity.cluster)},
          {"version", m.version},
          {"shards", m.identity.shards},
          {"files", m.files.size()},
          {"bytes", m.bytes()}};
}

/// A copy of a single node's store has no id, and does not record how many messages it has.
int list_backups(const cli_context& context) {
  const auto& location = context.words[0];
  std::error_code cause;
  if (is_cluster_backup(location) || !std::filesystem::exists(location + '/' + backup_manifest::file_name, cause))
    return list_cluster_backups(context);
  const auto copy = or_fail(read_manifest(location), backup_failure);
  const std::vector<std::string> row{"-", copy.created, "-", human_size(copy.bytes()), "copy of a store"};
  if (!print_json_list(context, cli_json::array({facts(copy)})))
    fmt::print("{}", table_text({"ID", "CREATED", "MESSAGES", "SIZE", "STATE"}, {row}, context.heads));
  return exit_done;
}

int verify(const cli_context& context) {
  if (is_cluster_backup(context.words[0])) return verify_cluster_backup(context);
  if (is_folder_of_backup(context.words[0])) throw folder_of_backup_failure();
  std::optional<result<backup_verdict>> verdict;
  {
    progress_bar bar("verify", !context.quiet);
    verdict = verify_backup(context.words[0], [&](std::uint64_t done, std::uint64_t total) {
      bar.show(done, total);
      return true;
    });
  }
  const auto v = or_fail(std::move(*verdict), backup_failure);
  const int code = !v.good() ? exit_refused : v.shards.empty() ? exit_done : exit_warnings;
  auto out = facts(v.manifest);
  out["good"] = v.good();
  out["wrong_files"] = v.files;
  out["damaged_shards"] = v.shards;
  out["known_damaged"] = v.known;
  if (print_json_list(context, out)) return code;
  fmt::print("backup    {} of node {} ({}), as of {}\n", human_size(v.manifest.bytes()), v.manifest.node,
             out.value("node_id", ""), v.manifest.created);
  fmt::print("files     {} of {} intact\n", v.manifest.files.size() - std::min(v.manifest.files.size(), v.files.size()),
             v.manifest.files.size());
  for (const auto& wrong : v.files) fmt::print("wrong     {}\n", wrong);
  if (v.files.empty())
    fmt::print("shards    {} of {} intact (state and bodies)\n", v.manifest.identity.shards + 1U - v.shards.size(),
               v.manifest.identity.shards + 1U);
  for (const auto& wrong : v.shards) fmt::print("damaged   {}\n", wrong);
  fmt::print("verdict   {}\n", !v.good() ? "NOT reliable"
                               : v.shards.empty()
                                   ? "good"
                                   : "good, except for shards that were out of service during the backup");
  return code;
}

copy_census count_store_copy(const cli_context& context) {
  const auto from = context.option("from");
  if (is_folder_of_backup(from)) throw folder_of_backup_failure();
  if (context.has("accept-loss"))
    throw cli_failure(exit_usage, "--accept-loss needs a cluster backup; this is a copy of a single node's store");
  progress_bar bar("count", !context.quiet, " shards");
  const auto show = [&](std::uint64_t done, std::uint64_t total) {
    bar.show(done, total);
    return true;
  };
  return or_fail(take_copy_census(from, read_clocks().wall, show), backup_failure);
}

int preview_copy_restore(const cli_context& context) {
  const auto census = count_store_copy(context);
  const int code = census.damaged.empty() ? exit_done : exit_warnings;
  auto out = facts(census.manifest);
  const auto table = describe_census(context, census.tenants, out);
  out["damaged_shards"] = census.damaged;
  if (print_json_list(context, out)) return code;
  fmt::print("backup    {} of node {}, as of {}\n{}", human_size(census.manifest.bytes()), census.manifest.node,
             census.manifest.created, table);
  for (const auto& shard : census.damaged) fmt::print("uncounted {}\n", shard);
  return code;
}

int restore_directory(const cli_context& context) {
  const auto from = context.option("from"), data = context.option("data");
  if (from.empty() || data.empty())
    throw cli_failure(
        exit_usage, "--from DIRECTORY and --data DIRECTORY are required\nusage: burrow restore --from DIR --data DIR");
  if (looks_like_url(data)) throw cli_failure(exit_usage, "--data must be a directory, not a URL");
  const auto keys = context.option("keys", "off");
  if (keys != "off" && keys != "keep")
    throw cli_failure(exit_usage, "--keys must be off or keep, not \"{}\"", one_line(keys, 40));
  const auto ttl = context.option("ttl", "keep");
  if (ttl != "keep" && ttl != "restart")
    throw cli_failure(exit_usage, "--ttl must be keep or restart, not \"{}\"", one_line(ttl, 40));
  or_fail(check_restore_directory(data), exit_refused);
  if (lies_in(data, from)) // one that holds more than it lists is not relied on any more
    throw cli_failure(exit_refused, "{} is inside the backup; choose another directory", data);
  const restore_choices choices{keys == "keep" ? restored_keys::on : restored_keys::off, ttl == "restart",
                                context.has("accept-loss")};
  if (is_cluster_backup(from)) return restore_cluster_backup(context, choices);
  const auto census = count_store_copy(context);
  if (!choices.restarts_ttl)
    for (const auto& shard : census.damaged)
      fmt::print(stderr, "warning: expired messages were not counted in {}\n", shard);
  const auto expired = confirm_expired(context, census.tenants, choices.restarts_ttl);
  std::optional<result<restored_backup>> done;
  {
    progress_bar bar("restore", !context.quiet);
    done = restore_backup(
        from, data,
        [&](std::uint64_t read, std::uint64_t total) {
          bar.show(read, total);
          return true;
        },
        choices);
  }
  const auto r = or_fail(std::move(*done), backup_failure);
  const int code = r.damaged.empty() ? exit_done : exit_warnings;
  auto out = facts(r.manifest);
  out["restored_node_id"] = fmt::format("{:016x}", r.identity.node.value);
  out["restored_cluster_id"] = hex_id(r.identity.cluster);
  out["damaged_shards"] = r.damaged;
  out["expired"] = expired;
  out["keys_off"] = r.keys_off;
  if (print_json_list(context, out)) return code;
  fmt::print("restored  {} as of {} into {}, as node {} of a new cluster\n", human_size(r.manifest.bytes()),
             r.manifest.created, data, out.value("restored_node_id", ""));
  for (const auto& one : r.damaged) fmt::print("damaged   {}\n", one);
  if (r.keys_off > 0) fmt::print("keys      {} disabled; enable them with: burrow key enable --restored\n", r.keys_off);
  print_steps_after_restore(context);
  return code;
}

int restore(const cli_context& context) {
  if (context.has("queue")) return restore_into_cluster(context);
  if (context.has("dry-run")) {
    const auto from = context.option("from");
    if (from.empty()) throw cli_failure(exit_usage, "--dry-run needs --from with the location of a backup");
    return is_cluster_backup(from) ? preview_cluster_restore(context) : preview_copy_restore(context);
  }
  if (context.has("tenant")) return restore_into_cluster(context);
  for (const char* flag : {"as", "no-wait", "start-over"})
    if (context.has(flag)) throw cli_failure(exit_usage, "--{} needs --tenant or --queue", flag);
  return restore_directory(context);
}

constexpr cli_flag backup_id_flag{"id", "ID", "Cluster backup to use, from burrow backup list. Default: the latest."};
constexpr cli_flag s3_config_flag{
    "s3-config", "FILE",
    "File with the address and credentials of the server, for s3://. Default: the AWS_ variables and the AWS profile."};
constexpr cli_flag backup_key_flag{"key-file", "FILE", "File with the key of an encrypted backup. Default: none."};
constexpr cli_flag backup_delete_flags[] = {{"id", "ID", "Backup to delete, from burrow backup list. Required."},
                                            s3_config_flag};
constexpr cli_flag backup_list_flags[] = {s3_config_flag};
constexpr cli_flag backup_verify_flags[] = {backup_id_flag, s3_config_flag, backup_key_flag};
constexpr cli_flag backup_create_flags[] = {
    {"no-wait", "", "Return as soon as the backup has started."},
    {"incremental", "", "On a single node, write a cluster backup to a new directory instead of a copy of the store."},
    {"full", "", "Copy all message bodies again instead of sharing them with the previous backup."},
    {"partial", "", "Leave out shards that have no leader, and exit with 8."},
};
constexpr cli_flag restore_flags[] = {
    {"from", "TARGET",
     "Directory or s3://BUCKET/PREFIX with the backup. Default: with --tenant or --queue, the node's backup.to."},
    backup_id_flag,
    s3_config_flag,
    backup_key_flag,
    {"dry-run", "",
     "Count each tenant's messages and how many have expired, and report missing objects. With --queue, the node "
     "counts the messages that it would add. Change nothing."},
    {"accept-loss", "", "Restore what is left of a damaged cluster backup, list what is lost, and exit with 8."},
    {"data", "DIRECTORY",
     "Data directory to fill. It must have no files of a node. Default: none; --tenant and --queue need none."},
    {"tenant", "NAME", "Restore only this tenant, into the running cluster. Default: the whole backup, into --data."},
    {"queue", "ACCOUNT/QUEUE",
     "Add only the messages that this queue lacks, in the running cluster. Default: the whole backup, into --data."},
    {"as", "NAME",
     "With --tenant, the account that receives it, which must have no messages. With --queue, a queue of the same "
     "account, or ACCOUNT/QUEUE. Default: the original name."},
    {"ttl", "MODE", "keep leaves out expired messages; restart renews each message's ttl. Default: keep."},
    {"start-over", "",
     "With --tenant or --queue: do not continue an interrupted restore, but restore everything again."},
    {"no-wait", "", "With --tenant or --queue: return as soon as the restore has started."},
    {"keys", "MODE",
     "off disables all keys until burrow key enable --restored, because some may have been revoked after the backup. "
     "keep leaves them enabled. Default: off."},
};

} // namespace

std::vector<cli_command> backup_commands() {
  return {
      {"backup create", "burrow backup create [TARGET] [--no-wait] [--incremental] [--full] [--partial]",
       "Back up the running cluster or node. TARGET is a directory on the node's machine or s3://BUCKET/PREFIX, and "
       "defaults to the node's backup.to. A cluster adds an incremental backup to it. A single node copies its store "
       "if TARGET is a new directory. Clients are served meanwhile.",
       "  burrow backup create /var/backups/burrow/monday\n  burrow backup create s3://backups/burrow --no-wait\n",
       backup_create_flags, arg::list(arg::file("TARGET").optional()), create},
      {"backup list", "burrow backup list TARGET [--s3-config FILE]",
       "List the backups in a directory or bucket. This needs no running node.",
       "  burrow backup list /mnt/backups\n  burrow backup list s3://backups/burrow --s3-config s3.conf\n",
       backup_list_flags, arg::list(arg::file("TARGET")), list_backups},
      {"backup delete", "burrow backup delete TARGET --id ID [--s3-config FILE]",
       "Delete one cluster backup. Objects that other backups share stay. This needs no running node.",
       "  burrow backup delete /mnt/backups --id 20261226T031500Z-5f0c19aa\n"
       "  burrow backup delete s3://backups/burrow --id 20261226T031500Z-5f0c19aa --yes\n",
       backup_delete_flags, arg::list(arg::file("TARGET")), delete_cluster_backup},
      {"backup status", "burrow backup status",
       "Show the progress of the current backup and the time of the last successful one.",
       "  burrow backup status\n  burrow backup status --output json | jq .last\n", no_flags, arg::list(),
       backup_status},
      {"backup cancel", "burrow backup cancel",
       "Cancel the running backup or restore. A backup deletes its partial files.",
       "  burrow backup cancel\n  burrow backup status\n", no_flags, arg::list(), cancel},
      {"backup verify", "burrow backup verify TARGET [--id ID] [--s3-config FILE] [--key-file FILE]",
       "Check that a backup is readable. This checks the hash of each file, then the state and message bodies of every "
       "shard. It needs no running node.",
       "  burrow backup verify /var/backups/burrow/monday\n  burrow backup verify /mnt/b --output json\n",
       backup_verify_flags, arg::list(arg::file("TARGET")), verify},
      {"restore", "burrow restore --from TARGET (--data DIR | --tenant NAME | --queue ACCOUNT/QUEUE | --dry-run)",
       "Restore a backup. With --data, this fills a data directory for the first node of a new cluster, and needs no "
       "running node. With --tenant, the running cluster restores one tenant's queues and messages. With --queue, it "
       "adds the messages that one queue lacks. Repeat either of these to continue after an interruption.",
       "  burrow restore --from /var/backups/burrow/monday --data ./burrow-data\n"
       "  burrow restore --from /mnt/backups --tenant shop --as shop2\n"
       "  burrow restore --from /mnt/backups --queue shop/orders\n",
       restore_flags, arg::list(), restore},
  };
}

} // namespace burrow
