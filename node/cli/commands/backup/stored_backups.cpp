#include "node/cli/commands/backup/stored_backups.hpp"

#include "cluster/backup/retention.hpp"
#include "cluster/backup/verify.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/backup/census.hpp"
#include "node/cli/output/progress.hpp"
#include "node/offline/cluster_restore.hpp"
#include "node/offline/targets/open_target.hpp"
#include "node/cli/output/printing.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace burrow {
namespace {

struct opened_backup {
  std::unique_ptr<backup::target> target;
  backup::manifest manifest;
};

std::unique_ptr<backup::target> open_location(const cli_context& context, const std::string& location) {
  target_options options{location, context.option("s3-config")};
  options.key_file = context.option("key-file");
  if (!context.quiet)
    options.on_retry = [](const std::string& reason) { fmt::print(stderr, "warning: {}; retrying\n", reason); };
  return or_fail(open_target(std::move(options)), backup_failure);
}

opened_backup open_backup(const cli_context& context, const std::string& location) {
  auto target = open_location(context, location);
  auto manifest = backup::choose_backup(*target, context.option("id"));
  if (!manifest) throw backup_failure({manifest.code(), location + ": " + manifest.error().context});
  return opened_backup{std::move(target), std::move(*manifest)};
}

/// Runs `work` with an observer that draws a progress bar.
template <class Work>
auto with_progress(const cli_context& context, const char* label, std::uint64_t total, Work work) {
  progress_bar bar(label, !context.quiet);
  std::uint64_t done = 0;
  return work(backup::read_observer([&](std::uint64_t bytes) {
    bar.show(done += bytes, total);
    return result<void>{};
  }));
}

backup::census_by_tenant count_messages(const cli_context& context, const opened_backup& opened) {
  backup::damage_report damage{context.has("accept-loss")};
  std::uint64_t state_bytes = 0;
  for (const auto& copy : opened.manifest.shards)
    for (const auto& object : copy.state) state_bytes += object.size;
  return with_progress(context, "count", state_bytes, [&](const backup::read_observer& observer) {
    return or_fail(backup::take_census(*opened.target, opened.manifest, read_clocks().wall, observer, &damage),
                   backup_failure);
  });
}

cli_json manifest_facts(const backup::manifest& manifest) {
  cli_json missing = cli_json::array();
  for (const auto shard : manifest.missing) missing.push_back(shard.value);
  return {{"id", manifest.id},
          {"created", time_text(manifest.created.ms / 1000)},
          {"cluster_id", hex_id(manifest.cluster)},
          {"version", manifest.program},
          {"shards", manifest.routing.shards},
          {"shards_per_account", manifest.routing.tenant_shards()},
          {"missing_shards", missing},
          {"encrypted", !manifest.key_id.empty()},
          {"messages", manifest.messages()},
          {"bytes", manifest.bytes()}};
}

void print_backup_heading(const backup::manifest& manifest) {
  fmt::print("backup    {}: {} in {}, as of {}\n", manifest.id, human_count(manifest.messages(), "message"),
             human_size(manifest.bytes()), time_text(manifest.created.ms / 1000));
  if (!manifest.missing.empty()) fmt::print("partial   it lacks {}\n", backup::shards_text(manifest.missing));
}

int exit_code_of(const backup::manifest& manifest) { return manifest.missing.empty() ? exit_done : exit_warnings; }

/// A failure is only a warning, because verifying needs no permission to write.
std::vector<std::string> clear_stale_markers(const opened_backup& opened) {
  auto unmarked = backup::unmark_intact(*opened.target, opened.manifest);
  if (unmarked) return std::move(*unmarked);
  fmt::print(stderr, "warning: intact objects may stay marked as corrupt: {}\n", unmarked.error().context);
  return {};
}

} // namespace

cli_failure backup_failure(const error& why) {
  if (why == errc::corrupt || why == errc::no_space) return {exit_refused, why.context};
  return {why == errc::config_invalid ? exit_not_found : exit_failed, why.context};
}

void print_steps_after_restore(const cli_context& context) {
  if (context.quiet) return;
  fmt::print(stderr, "start the node with: burrow serve --data {}\n", context.option("data"));
  fmt::print(stderr, "add your usual --config or flags: a backup does not contain node settings such as auth\n");
  fmt::print(stderr, "any subscriptions are paused; resume them with: burrow subscription resume --all\n");
  fmt::print(stderr, "any schedules are paused; resume them with: burrow schedule resume --all\n");
}

int list_cluster_backups(const cli_context& context) {
  const auto target = open_location(context, context.words[0]);
  const auto objects = or_fail(target->list(), backup_failure);
  cli_json list = cli_json::array();
  std::vector<std::vector<std::string>> rows;
  int code = exit_done;
  for (const auto& id : backup::backup_ids(objects)) {
    const auto manifest = backup::load_manifest(*target, id);
    if (!manifest) {
      fmt::print(stderr, "warning: {}\n", manifest.error().context);
      code = exit_warnings;
      continue;
    }
    const auto absent = manifest->absent_from(objects);
    if (!absent.empty()) {
      fmt::print(stderr, "warning: backup {} lacks {}, such as {}\n", id, human_count(absent.size(), "object"),
                 absent.front());
      code = exit_warnings;
    }
    const auto corrupt = backup::marked_corrupt(*manifest, objects);
    if (!corrupt.empty()) {
      fmt::print(stderr, "warning: backup {} has {}, such as {}\n", id, human_count(corrupt.size(), "corrupt object"),
                 corrupt.front());
      code = exit_warnings;
    }
    const bool is_damaged = !absent.empty() || !corrupt.empty();
    list.push_back(manifest_facts(*manifest));
    list.back().update({{"missing_objects", absent}, {"corrupt_objects", corrupt}});
    rows.push_back({id, time_text(manifest->created.ms / 1000), human_count(manifest->messages()),
                    human_size(manifest->bytes()),
                    is_damaged                  ? "damaged"
                    : manifest->missing.empty() ? "complete"
                                                : "partial"});
  }
  if (!print_json_list(context, list))
    fmt::print("{}", table_text({"ID", "CREATED", "MESSAGES", "SIZE", "STATE"}, rows, context.heads));
  return code;
}

int delete_cluster_backup(const cli_context& context) {
  const auto id = context.option("id");
  if (id.empty()) throw cli_failure(exit_usage, "--id is required\nusage: burrow backup delete TARGET --id ID");
  const auto target = open_location(context, context.words[0]);
  confirm(context, fmt::format("Delete backup {} permanently?", one_line(id, 40)));
  const auto with_bodies = or_fail(backup::delete_backup(*target, id), backup_failure);
  if (!print_json_list(context, cli_json{{"id", id}, {"bodies_deleted", with_bodies}}))
    fmt::print("deleted   {}\n", id);
  if (with_bodies) return exit_done;
  fmt::print(stderr, "warning: its message bodies stay until the next backup, because a later backup is unfinished or "
                     "another manifest is unreadable\n");
  return exit_warnings;
}

void print_loss(const cli_json& loss) {
  for (const auto& object : loss.at("objects")) fmt::print("damaged   {}\n", one_line(object.get<std::string>(), 300));
  const auto& listed = loss.at("listed");
  for (const auto& one : listed)
    fmt::print("lost      {}/{} {}: {}\n", one_line(one.value("account", ""), 300),
               one_line(one.value("queue", ""), 300), one_line(one.value("id", ""), 300),
               one_line(one.value("why", ""), 300));
  const auto messages = count_in(loss, "messages");
  const auto shards = loss.value("shards", std::vector<std::uint64_t>{});
  fmt::print("loss      {}, in shard{} {}{}\n",
             messages > 0 ? "at least " + human_count(messages, "message") : "an unknown amount of data",
             shards.size() == 1 ? "" : "s", fmt::join(shards, ", "),
             messages > listed.size() ? "; not all of them are listed" : "");
}

int verify_cluster_backup(const cli_context& context) {
  const auto opened = open_backup(context, context.words[0]);
  const auto& manifest = opened.manifest;
  const auto problems = with_progress(context, "verify", manifest.bytes(), [&](const backup::read_observer& observer) {
    return or_fail(backup::verify(*opened.target, manifest, observer), backup_failure);
  });
  const int code = problems.empty() ? exit_code_of(manifest) : exit_refused;
  const auto unmarked = clear_stale_markers(opened);
  auto out = manifest_facts(manifest);
  out.update({{"good", problems.empty()}, {"problems", problems}, {"unmarked_objects", unmarked}});
  if (print_json_list(context, out)) return code;
  print_backup_heading(manifest);
  for (const auto& problem : problems) fmt::print("wrong     {}\n", problem);
  for (const auto& name : unmarked) fmt::print("unmarked  {} is intact\n", name);
  fmt::print("verdict   {}\n", problems.empty() ? "good" : "NOT reliable");
  return code;
}

int preview_cluster_restore(const cli_context& context) {
  const auto opened = open_backup(context, context.option("from"));
  const auto objects = or_fail(opened.target->list(), backup_failure);
  const auto absent = opened.manifest.absent_from(objects);
  const auto corrupt = backup::marked_corrupt(opened.manifest, objects);
  auto out = manifest_facts(opened.manifest);
  const auto table = describe_census(context, count_messages(context, opened), out);
  out.update({{"missing_objects", absent}, {"corrupt_objects", corrupt}});
  if (!print_json_list(context, out)) {
    print_backup_heading(opened.manifest);
    fmt::print("{}", table);
    for (const auto& name : absent) fmt::print("missing   {}\n", name);
    for (const auto& name : corrupt) fmt::print("corrupt   {}\n", name);
  }
  if (absent.empty() && corrupt.empty()) return exit_code_of(opened.manifest);
  if (context.has("accept-loss")) return exit_warnings;
  const auto damage = absent.empty() ? "has " + human_count(corrupt.size(), "corrupt object")
                                     : "lacks " + human_count(absent.size(), "object");
  throw cli_failure(exit_refused,
                    "the backup " + damage + "; choose another one with --id, or restore the rest with --accept-loss");
}

int restore_cluster_backup(const cli_context& context, const restore_choices& choices) {
  const auto from = context.option("from"), data = context.option("data");
  const auto opened = open_backup(context, from);
  const auto& manifest = opened.manifest;
  const auto expired = confirm_expired(context, count_messages(context, opened), choices.restarts_ttl);
  const auto restored = with_progress(context, "restore", manifest.bytes(), [&](const backup::read_observer& observer) {
    return or_fail(restore_cluster(*opened.target, manifest, from, data, choices, observer), backup_failure);
  });
  auto out = manifest_facts(manifest);
  out.update({{"restored_node_id", fmt::format("{:016x}", restored.identity.node.value)},
              {"restored_cluster_id", hex_id(restored.identity.cluster)},
              {"expired", expired},
              {"keys_off", restored.keys_off},
              {"sealing_keys", restored.sealing_keys}});
  const bool has_loss = !restored.damage.shards.empty();
  if (has_loss) out["loss"] = loss_json(restored.damage, SIZE_MAX);
  const int code = has_loss ? exit_warnings : exit_code_of(manifest);
  if (print_json_list(context, out)) return code;
  print_backup_heading(manifest);
  fmt::print("restored  into {}, as the first node of a new cluster\n", data);
  if (has_loss) print_loss(out["loss"]);
  if (restored.keys_off > 0)
    fmt::print("keys      {} disabled; enable them with: burrow key enable --restored\n", restored.keys_off);
  if (!restored.sealing_keys.empty())
    fmt::print("secrets   secret_key_file must contain the old cluster's key {}\n",
               fmt::join(restored.sealing_keys, ", "));
  print_steps_after_restore(context);
  return code;
}

} // namespace burrow
