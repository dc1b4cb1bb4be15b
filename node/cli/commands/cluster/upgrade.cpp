// `burrow upgrade status` and `burrow upgrade finalize`.
#include "node/base/text.hpp"
#include "node/cli/client/optional_reads.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <chrono>
#include <ctime>
#include <thread>

namespace burrow {
namespace {

constexpr const char* upgrade_route = "/admin/v1/upgrade";

cli_json read_upgrade(cli_client& client) {
  const auto reply = client.send("GET", upgrade_route, {.expected = {404}});
  if (reply.status != 404) return json_of(reply, "finalized");
  throw cli_failure(exit_not_found, "this endpoint is not an admin port; select one with --endpoint http://HOST:PORT");
}

/// A node of the previous release reports on the upgrade to that release. Empty unless another node is ahead of it.
std::string outdated_endpoint(const cli_json& state) {
  for (const auto& node : state.value("nodes", cli_json::array()))
    if (count_in(node, "supported") > count_in(state, "supported"))
      return fmt::format("upgrade the node at this endpoint to {}, which {} already runs", text_of(node, "program"),
                         text_of(node, "name"));
  return {};
}

std::string next_upgrade_step(const cli_json& state) {
  if (auto step = outdated_endpoint(state); !step.empty()) return step;
  if (state.at("complete") == true) return "nothing: the upgrade is complete";
  if (state.at("finalized") == true) return "start any node that is down, so that the remaining shards can switch";
  if (state.at("obstacle").is_string()) return text_of(state, "obstacle");
  if (state.at("automatic_in_s").is_null()) return "run burrow upgrade finalize";
  return fmt::format("run burrow upgrade finalize, or wait {} until it is finalized automatically",
                     human_time(static_cast<double>(count_in(state, "automatic_in_s"))));
}

void print_upgrade(const cli_context& context, const cli_json& state) {
  std::vector<std::vector<std::string>> rows;
  for (const auto& node : state.at("nodes")) {
    const bool reports = node.at("uptime_s").is_number();
    rows.push_back({text_of(node, "name"), text_of(node, "program"), node.at("alive") == true ? "up" : "down",
                    number_of(node, "version"),
                    reports ? human_time(static_cast<double>(count_in(node, "uptime_s"))) : "-",
                    text_of(node, "finalize")});
  }
  fmt::print("{}\n", table_text({"NODE", "RELEASE", "STATE", "VERSION", "UPTIME", "FINALIZE"}, rows, context.heads));
  const auto line = [](std::string_view label, std::string_view text) { fmt::print("{:17}{}\n", label, text); };
  const bool finalized = state.at("finalized") == true;
  line("cluster version", number_of(state, "version") +
                              (finalized ? ", finalized" : "; this release supports " + number_of(state, "supported")));
  line("can go back to", finalized ? "no earlier release" : text_of(state, "can_go_back_to"));
  std::string_view label = "not enabled yet";
  for (const auto& feature : state.at("waiting")) {
    line(label, feature.get<std::string>());
    label = {};
  }
  if (finalized && count_in(state, "shards_behind") > 0) line("shards behind", number_of(state, "shards_behind"));
  line("next step", next_upgrade_step(state));
}

int show_upgrade(const cli_context& context) {
  cli_client client(context);
  const auto state = read_upgrade(client);
  if (!print_json_list(context, state)) print_upgrade(context, state);
  return exit_done;
}

void warn_without_backup(const cli_json& state) {
  constexpr std::uint64_t backup_age_max_s = 86'400;
  if (count_in(state.at("last_backup"), "unix") + backup_age_max_s >= static_cast<std::uint64_t>(std::time(nullptr)))
    return;
  fmt::print(stderr, "warning: there is no backup of the last 24 hours, and after this step the only way back is to "
                     "restore one; see burrow backup create\n");
}

int finalize_upgrade_command(const cli_context& context) {
  const auto wait = std::chrono::seconds(context.seconds("wait", 60, 0, 86'400));
  cli_client client(context);
  auto state = read_upgrade(client);
  if (const auto step = outdated_endpoint(state); !step.empty())
    throw cli_failure(exit_refused, "cannot finalize the upgrade: first " + step);
  if (state.at("obstacle").is_string())
    throw cli_failure(exit_refused, "cannot finalize the upgrade: " + text_of(state, "obstacle"));
  if (state.at("finalized") == false) {
    warn_without_backup(state);
    confirm(context, fmt::format("After this, no node can go back to {}.", text_of(state, "can_go_back_to")));
  }
  state = json_of(client.send("POST", upgrade_route, {.json = {{"version", state.at("supported")}}}), "finalized");
  const auto until = std::chrono::steady_clock::now() + wait;
  client.retry(retry_policy::other_node);
  optional_reads reads(client);
  bool is_current = true;
  while (state.at("complete") == false && std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(250));
    const auto latest = reads.get("the progress of the upgrade", upgrade_route, "finalized").value;
    is_current = !latest.is_null();
    if (is_current) state = latest;
  }
  if (!print_json_list(context, state))
    fmt::print("finalized: the cluster version is {}\n", number_of(state, "version"));
  if (state.at("complete") == true) return exit_done;
  fmt::print(stderr, "warning: {}; see burrow upgrade status\n",
             is_current ? "some nodes or shards have not switched yet"
                        : "it is unknown whether all nodes and shards have switched");
  return is_current ? exit_warnings : exit_done;
}

constexpr cli_flag finalize_flags[] = {
    {"wait", "SECONDS", "How long to wait until every node and shard has switched. Default: 60."}};

} // namespace

std::vector<cli_command> upgrade_commands() {
  return {
      {"upgrade status", "burrow upgrade status",
       "Show each node's release, the cluster version, and whether the nodes can go back.",
       "  burrow upgrade status\n  burrow upgrade status --output json\n", no_flags, arg::list(), show_upgrade},
      {"upgrade finalize", "burrow upgrade finalize [--wait SECONDS]",
       "Enable the new release's data formats and features. Every node must be up and upgraded. Afterwards the "
       "previous release cannot open the data. The command can be repeated.",
       "  burrow upgrade finalize\n  burrow upgrade finalize --yes\n", finalize_flags, arg::list(),
       finalize_upgrade_command},
  };
}

} // namespace burrow
