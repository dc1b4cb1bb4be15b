// `burrow export` and `burrow apply`: tenants, keys and queue settings as a file.
#include "actors/common/whole_file.hpp"
#include "node/base/files/operator_key.hpp"
#include "node/base/files/private_file.hpp"
#include "node/base/output.hpp"
#include "node/base/settings/plain_text.hpp"
#include "node/base/text.hpp"
#include "node/cli/cli_client.hpp"
#include "node/cli/progress.hpp"
#include "node/cli/transfer/definitions.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <functional>

namespace burrow {
namespace {

/// Reads a cluster's definitions. A function that returns false has printed the error.
class definitions_reader {
 public:
  definitions_reader(cli_client& client, bool shows_progress)
      : client_(client)
      , bar_("reading queue settings", shows_progress, "queues") {
    client_.retry(cli_client::retries::all);
  }

  /// Sets `code` on failure.
  std::optional<definitions> read(int& code) {
    definitions out;
    if (all_nodes_upgraded() && read_identities(out) && read_queues(out)) return out;
    code = client_.code() != exit_done ? client_.code() : code_;
    return std::nullopt;
  }

 private:
  using item_reader = std::function<bool(const cli_json&)>;

  std::optional<cli_json> get(const std::string& target) {
    const auto reply = client_.call("GET", target);
    return reply ? parse_answer(*reply) : std::nullopt;
  }

  /// A shard that 0.1.0 leads would leave out the accounts that have no messages.
  bool all_nodes_upgraded() {
    const auto state = get("/admin/v1/upgrade");
    if (!state) return false;
    for (const auto& node : state->at("nodes")) {
      if (node.at("alive") == false || text_of(node, "program") != "0.1.0") continue;
      code_ = cli_error(exit_refused, fmt::format("{} runs 0.1.0; upgrade it first", text_of(node, "name")));
      return false;
    }
    return true;
  }

  /// `target` ends with ? or &.
  bool each_item(const std::string& target, const char* list, const item_reader& take) {
    for (std::string after;;) {
      const auto page = get(after.empty() ? target.substr(0, target.size() - 1) : target + "after=" + after);
      if (!page) return false;
      if (!page->value("exact", true)) {
        code_ = cli_error(exit_unreachable, "some shards did not respond; retry when burrow status shows no problem");
        return false;
      }
      for (const auto& item : page->at(list))
        if (!take(item)) return false;
      if (!page->value("next", cli_json()).is_string()) return true;
      after = url_segment(text_of(*page, "next"));
    }
  }

  bool read_identities(definitions& out) {
    auto& tenants = out.tenants.emplace();
    auto& keys = out.keys.emplace();
    const auto add_live_tenant = [&](const cli_json& tenant) {
      if (tenant.at("deleted") == true)
        deleted_.push_back(text_of(tenant, "tenant"));
      else
        tenants.emplace(text_of(tenant, "tenant"), tenant_definition(tenant));
      return true;
    };
    const auto add_live_key = [&](const cli_json& key) {
      const bool of_service = key.at("role") == "operator" || key.at("role") == "monitor";
      if (of_service || (key.at("tenant").is_string() && tenants.contains(text_of(key, "tenant"))))
        keys.push_back(key_definition(key));
      return true;
    };
    return each_item("/admin/v1/tenants?", "tenants", add_live_tenant) &&
           each_item("/admin/v1/keys?", "keys", add_live_key);
  }

  bool read_queues(definitions& out) {
    std::vector<std::string> names;
    const auto add_account = [&](const cli_json& item) {
      const auto account = text_of(item, "account");
      return std::ranges::count(deleted_, account) > 0 || list_configured(account, names);
    };
    if (!each_item("/admin/v1/usage?include_empty=true&", "accounts", add_account)) return false;
    auto& queues = out.queues.emplace();
    for (const auto& name : names) {
      const auto path = queue_path(name);
      const auto all = path ? get(*path + "/~settings?detail=full") : std::nullopt;
      if (!all) return false;
      auto& own = queues[name] = cli_json::object();
      for (const auto& setting : all->items())
        if (setting.value().at("from") == "queue") own[setting.key()] = setting.value().at("value");
      bar_.show(queues.size(), names.size());
    }
    return true;
  }

  bool list_configured(const std::string& account, std::vector<std::string>& names) {
    const auto first = fmt::format("/v1.0/{}?include_empty=true&detail=full&on_empty=200", url_segment(account));
    for (auto target = first;;) {
      const auto reply = client_.call("GET", target);
      const auto page = reply ? parse_answer(*reply) : std::nullopt;
      if (!reply || !page) return false;
      for (const auto& item : *page)
        if (item.at("has_settings") == true) names.push_back(account + '/' + text_of(item, "id"));
      if (reply->field("link").empty()) return true;
      target = first + "&cursor=" + url_segment(reply->field("burrow-cursor"));
    }
  }

  cli_client& client_;
  progress_bar bar_;
  std::vector<std::string> deleted_; ///< tenants that are being removed
  int code_ = exit_failed;
};

int export_definitions(const cli_context& context) {
  int code = exit_done;
  auto client = cli_client::make(context, code);
  if (!client) return code;
  const auto all = definitions_reader(*client, !context.quiet).read(code);
  if (!all) return code;
  const auto text = definitions_text(*all);
  if (!context.has("out")) {
    keep_piped_output_exact();
    fmt::print("{}", text);
    return exit_done;
  }
  const auto written = write_private_file(context.option("out"), text);
  return written ? exit_done : cli_error(exit_failed, written.error().context);
}

/// The error does not name the file.
result<definitions> read_definitions_file(const std::string& path) {
  const auto bytes = path == "-" ? read_to_end(STDIN_FILENO) : read_whole_file(path);
  if (!bytes) return error{errc::io_failed, "cannot be read: " + bytes.error().context};
  return parse_definitions(plain_text(*bytes));
}

void print_apply_plan(const cli_context& context, const apply_plan& plan) {
  cli_json list = cli_json::array();
  std::vector<std::vector<std::string>> rows;
  for (const auto& step : plan.steps) {
    list.push_back({{"action", step.action}, {"kind", step.kind}, {"name", step.name}, {"detail", step.detail}});
    rows.push_back({step.action, step.kind, one_line(step.name, 80), one_line(step.detail, 400)});
  }
  if (!print_json_list(context, list))
    fmt::print("{}",
               rows.empty() ? "no changes\n" : table_text({"ACTION", "KIND", "NAME", "DETAIL"}, rows, context.heads));
  for (const auto& warning : plan.warnings) fmt::print(stderr, "warning: {}\n", one_line(warning, 400));
  if (plan.not_in_file > 0 && !context.quiet)
    fmt::print(stderr, "keys and queues that are not in the file: {}; they are kept unless you pass --prune\n",
               plan.not_in_file);
}

/// Returns the exit code.
int run_apply_step(const cli_context& context, cli_client& client, const apply_step& step) {
  // Repeating a POST whose outcome is unknown could create a second key.
  client.retry(step.method == "POST" ? cli_client::retries::refusals : cli_client::retries::all);
  const auto reply =
      step.body.is_null() ? client.call(step.method, step.path) : client.send_json(step.method, step.path, step.body);
  if (!reply) return client.code();
  if (step.method != "POST") return exit_done;
  const auto done = parse_answer(*reply);
  if (!done) return exit_failed;
  if (done->contains("token")) {
    const auto file = fmt::format("{}/{}.key", context.option("keys-to"), url_segment(text_of(*done, "id")));
    if (const auto written = write_private_file(file, text_of_key({"", text_of(*done, "token")})); !written)
      return cli_error(exit_failed, fmt::format("{}; the key {} was created, but its secret is lost: delete the key",
                                                written.error().context, text_of(*done, "id")));
    if (!context.quiet) fmt::print(stderr, "the key for {} is in {}\n", one_line(step.name, 80), file);
  }
  return warn_of_missing(*done);
}

/// Stops at the first failure, because later steps may depend on it.
int run_apply_plan(const cli_context& context, cli_client& client, const apply_plan& plan) {
  int code = plan.warnings.empty() ? exit_done : exit_warnings;
  progress_bar bar("applying", !context.quiet, "changes");
  std::size_t done = 0;
  for (const auto& step : plan.steps) {
    const int outcome = run_apply_step(context, client, step);
    if (outcome != exit_done && outcome != exit_warnings)
      return cli_error(outcome, fmt::format("cannot {} {} {}; {} of {} changes were applied. Fix the cause and repeat "
                                            "the command",
                                            step.action, step.kind, one_line(step.name, 80), done, plan.steps.size()));
    code = std::max(code, outcome);
    bar.show(++done, plan.steps.size());
  }
  return code;
}

int apply_definitions(const cli_context& context) {
  if (!context.has("file")) return cli_error(exit_usage, "-f FILE is required; burrow export writes such a file");
  const auto wanted = read_definitions_file(context.option("file"));
  if (!wanted) return cli_error(exit_usage, fmt::format("{}: {}", context.option("file"), wanted.error().context));
  std::error_code ignored;
  const auto keys_to = context.option("keys-to");
  if (context.has("keys-to") &&
      (!std::filesystem::is_directory(keys_to, ignored) || ::access(keys_to.c_str(), W_OK) != 0))
    return cli_error(exit_usage, fmt::format("--keys-to: {} is not a writable directory", keys_to));
  int code = exit_done;
  auto client = cli_client::make(context, code);
  if (!client) return code;
  const auto current = definitions_reader(*client, !context.quiet).read(code);
  if (!current) return code;
  const auto plan = plan_apply(*current, *wanted, {context.has("prune"), context.has("keys-to"), std::time(nullptr)});
  print_apply_plan(context, plan);
  if (context.has("dry-run") || plan.steps.empty()) return plan.warnings.empty() ? exit_done : exit_warnings;
  const auto changes = human_count(plan.steps.size(), "change");
  if (!cli_confirm(context, fmt::format("This applies {}.", changes))) return exit_refused;
  code = run_apply_plan(context, *client, plan);
  if (!context.quiet && (code == exit_done || code == exit_warnings)) fmt::print(stderr, "applied {}\n", changes);
  return code;
}

constexpr cli_flag export_definitions_flags[] = {{"out", "FILE", "Replace this file. Default: standard output."}};
constexpr cli_flag apply_definitions_flags[] = {
    {"file", "FILE", "The definitions, or - for standard input; also -f. Required."},
    {"dry-run", "", "Show the plan and change nothing."},
    {"prune", "", "Also delete keys and queue settings that are not in the file. Tenants and messages are kept."},
    {"keys-to", "DIR", "Create missing keys and write their new secrets here. Default: only report them."},
};

} // namespace

std::vector<cli_command> definition_commands() {
  return {
      {"export", "burrow export [--out FILE]",
       "Write tenants, their limits, key descriptions and queue settings as JSON. The output contains no secrets and "
       "no "
       "messages.",
       "  burrow export --out cluster.json\n", export_definitions_flags, 0, 0, export_definitions},
      {"apply", "burrow apply -f FILE [--dry-run] [--prune] [--keys-to DIR]",
       "Make the cluster match a file of burrow export. The command shows its plan and asks before it changes "
       "anything. "
       "It is safe to repeat, and deletes nothing without --prune.",
       "  burrow apply -f cluster.json --dry-run\n  burrow apply -f cluster.json --yes\n", apply_definitions_flags, 0,
       0, apply_definitions},
  };
}

} // namespace burrow
