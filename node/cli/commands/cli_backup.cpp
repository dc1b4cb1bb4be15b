// `burrow backup create, status, cancel, verify` and `burrow restore`: the first three ask a running node, the others
// work on directories of this machine.
#include "node/base/files/durable_file.hpp"
#include "node/base/text.hpp"
#include "node/cli/cli_client.hpp"
#include "node/cli/progress.hpp"
#include "node/offline/backup_verify.hpp"

#include <fmt/format.h>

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

/// What a task says of itself, to people; the exit code.
int print_state(const cli_context& context, const cli_json& s) {
  const std::string state = s.value("state", "?");
  const auto failed = [&] { return state == "failed" || state == "cancelled"; };
  const bool partly = !s.value("not_whole", cli_json::array()).empty();
  const int code = failed() ? exit_failed : partly && state == "done" ? exit_warnings : exit_done;
  if (print_json_list(context, s)) return code;
  if (failed()) return cli_error(exit_failed, fmt::format("backup {}: {}", state, s.value("why", "")));
  if (state == "none") fmt::print("no backup since the node was started\n");
  if (state == "running")
    fmt::print("running   {} of {} into {}\n", human_size(s.value("bytes_done", std::uint64_t{0})),
               human_size(s.value("bytes", std::uint64_t{0})), s.value("directory", "?"));
  if (state == "done")
    fmt::print("done      {} in {} into {}, as of {}\n", human_size(s.value("bytes", std::uint64_t{0})),
               human_time(s.value("seconds", 0.0)), s.value("directory", "?"), s.value("created", "?"));
  if (partly)
    fmt::print(stderr, "warning: these shards are out of service and were copied as they are: {}\n",
               shards_text(s.at("not_whole")));
  if (const auto readable = s.value("readable_secrets", std::uint64_t{0}); state == "done" && readable > 0)
    fmt::print(stderr,
               "note: the secrets of {} keys are not encrypted in this backup; see burrow cert secrets --help\n",
               readable);
  if (const auto last = s.find("last"); state == "none" && last != s.end() && last->is_object())
    fmt::print("last      {} into {}, as of {}\n", human_size(last->value("bytes", std::uint64_t{0})),
               last->value("directory", "?"), last->value("created", "?"));
  return code;
}

std::optional<cli_json> ask_state(cli_client& client, int& code) {
  const auto reply = client.call("GET", "/admin/v1/backup");
  code = client.code();
  if (!reply) return std::nullopt;
  auto state = parse_answer(*reply);
  code = exit_failed;
  return state && state->is_object() ? state : std::nullopt;
}

int create(const cli_context& context) {
  int code = exit_done;
  std::error_code wrong;
  const auto directory = std::filesystem::absolute(context.words[0], wrong).lexically_normal().string();
  auto client = cli_client::make(context, code);
  if (!client) return code;
  const cli_json order{{"directory", directory}};
  const auto begun = client->send_json("POST", "/admin/v1/backup", order);
  if (!begun) return client->code();
  if (context.has("no-wait")) {
    const auto state = parse_answer(*begun);
    return state ? print_state(context, *state) : exit_failed;
  }
  if (!context.quiet)
    fmt::print(
        stderr,
        "the backup continues if you interrupt this command; see burrow backup status and burrow backup cancel\n");
  std::optional<cli_json> state;
  {
    progress_bar bar("backup", !context.quiet);
    while (true) {
      state = ask_state(*client, code);
      if (!state) return code;
      bar.show(state->value("bytes_done", std::uint64_t{0}), state->value("bytes", std::uint64_t{0}));
      if (state->value("state", "") != "running") break;
      std::this_thread::sleep_for(look_every);
    }
  }
  return print_state(context, *state);
}

int backup_status(const cli_context& context) {
  int code = exit_done;
  auto client = cli_client::make(context, code);
  if (!client) return code;
  const auto state = ask_state(*client, code);
  return state ? print_state(context, *state) : code;
}

int cancel(const cli_context& context) {
  int code = exit_done;
  auto client = cli_client::make(context, code);
  if (!client) return code;
  if (!client->call("DELETE", "/admin/v1/backup")) return client->code();
  if (!context.quiet) fmt::print(stderr, "cancellation requested; check the result with burrow backup status\n");
  return exit_done;
}

int of_error(const error& why) {
  if (why == errc::corrupt || why == errc::no_space) return exit_refused;
  return why == errc::config_invalid ? exit_not_found : exit_failed;
}

cli_json facts(const backup_manifest& m) {
  return {{"created", m.created}, {"node", m.node}, {"node_id", fmt::format("{:016x}", m.identity.node.value)},
          {"cluster_id", hex_id(m.identity.cluster)}, {"version", m.version}, {"shards", m.identity.shards},
          {"files", m.files.size()}, {"bytes", m.bytes()}};
}

int verify(const cli_context& context) {
  std::optional<result<backup_verdict>> verdict;
  {
    progress_bar bar("verify", !context.quiet);
    verdict = verify_backup(context.words[0], [&](std::uint64_t done, std::uint64_t total) {
      bar.show(done, total);
      return true;
    });
  }
  if (!*verdict) return cli_error(of_error(verdict->error()), verdict->error().context);
  const auto& v = **verdict;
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

int restore(const cli_context& context) {
  const auto from = context.option("from"), data = context.option("data");
  if (from.empty() || data.empty())
    return cli_error(exit_usage,
                     "--from DIRECTORY and --data DIRECTORY are required\nusage: burrow restore --from DIR --data DIR");
  const auto keys = context.option("keys", "off");
  if (keys != "off" && keys != "keep")
    return cli_error(exit_usage, fmt::format("--keys must be off or keep, not \"{}\"", one_line(keys, 40)));
  std::error_code wrong;
  if (std::filesystem::exists(data, wrong) && !(std::filesystem::is_directory(data, wrong) &&
                                                std::filesystem::is_empty(data, wrong)))
    return cli_error(
        exit_refused,
        fmt::format("{} exists and is not an empty directory; restore into a new or empty directory", data));
  if (lies_in(data, from)) // one that holds more than it lists is not relied on any more
    return cli_error(exit_refused, fmt::format("{} is inside the backup; choose another directory", data));
  std::optional<result<restored_backup>> done;
  {
    progress_bar bar("restore", !context.quiet);
    done = restore_backup(
        from, data,
        [&](std::uint64_t read, std::uint64_t total) {
          bar.show(read, total);
          return true;
        },
        keys == "keep" ? restored_keys::on : restored_keys::off);
  }
  if (!*done) return cli_error(of_error(done->error()), done->error().context);
  const auto& r = **done;
  const int code = r.damaged.empty() ? exit_done : exit_warnings;
  auto out = facts(r.manifest);
  out["restored_node_id"] = fmt::format("{:016x}", r.identity.node.value);
  out["restored_cluster_id"] = hex_id(r.identity.cluster);
  out["damaged_shards"] = r.damaged;
  out["keys_off"] = r.keys_off;
  if (print_json_list(context, out)) return code;
  fmt::print("restored  {} as of {} into {}, as node {} of a new cluster\n", human_size(r.manifest.bytes()),
             r.manifest.created, data, out.value("restored_node_id", ""));
  for (const auto& one : r.damaged) fmt::print("damaged   {}\n", one);
  if (r.keys_off > 0) fmt::print("keys      {} disabled; enable them with: burrow key enable --restored\n", r.keys_off);
  if (!context.quiet) fmt::print(stderr, "start the node with: burrow serve --data {}\n", data);
  return code;
}

constexpr cli_flag backup_create_flags[] = {{"no-wait", "", "Return as soon as the backup has started."}};
constexpr cli_flag restore_flags[] = {
    {"from", "DIRECTORY", "Backup to restore. Required."},
    {"data", "DIRECTORY", "Data directory to fill. It must be new or empty. Required."},
    {"keys", "MODE",
     "off disables all keys until burrow key enable --restored, because some may have been revoked after the backup. "
     "keep leaves them enabled. Default: off."},
};

} // namespace

std::vector<cli_command> backup_commands() {
  return {
      {"backup create", "burrow backup create DIRECTORY [--no-wait]",
       "Back up a running node. The node writes a point-in-time copy of all its data to a new directory on its own "
       "machine. It keeps accepting writes.",
       "  burrow backup create /var/backups/burrow/monday\n  burrow backup create /mnt/b --no-wait --output json\n",
       backup_create_flags, 1, 1, create},
      {"backup status",
       "burrow backup status",
       "Show the progress of the current backup and the time of the last successful one.",
       "  burrow backup status\n  burrow backup status --output json | jq .last\n",
       {},
       0,
       0,
       backup_status},
      {"backup cancel",
       "burrow backup cancel",
       "Cancel the running backup and delete its partial files.",
       "  burrow backup cancel\n  burrow backup status\n",
       {},
       0,
       0,
       cancel},
      {"backup verify",
       "burrow backup verify DIRECTORY",
       "Check that a backup is readable. This checks the hash of each file, then the state and message bodies of every "
       "shard. It needs no running node.",
       "  burrow backup verify /var/backups/burrow/monday\n  burrow backup verify /mnt/b --output json\n",
       {},
       1,
       1,
       verify},
      {"restore", "burrow restore --from DIRECTORY --data DIRECTORY [--keys keep]",
       "Restore a backup into an empty data directory, with new node and cluster ids. This needs no running node.",
       "  burrow restore --from /var/backups/burrow/monday --data ./burrow-data\n  burrow serve --data ./burrow-data\n",
       restore_flags, 0, 0, restore},
  };
}

} // namespace burrow
