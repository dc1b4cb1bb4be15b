#include "node/cli/help.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t help_columns = 100;

// usage_test.py checks that this lists every noun and fits one screen.
constexpr std::string_view overview_text = R"(usage: burrow COMMAND [ARGUMENT...] [FLAG...]; add --help for details

Run a node and use queues (try burrow serve, and then burrow queue put demo/jobs 'first message'):
  serve         Start a node
  queue         Create, configure and delete queues; send, receive, inspect and redrive messages
  topic         Create topics, and publish messages to their subscriptions
  work          Run a command for each message of a queue, or post it to a URL
  subscription  Deliver copies of messages to other queues and to webhooks
  schedule      Send messages at recurring times
  export        Write tenants, keys, queue settings, subscriptions and schedules to a file
  apply         Make the cluster match such a file
  config        Check and show node settings; list metrics
Control access:
  tenant        Manage tenants and their limits
  key           Create, rotate and revoke keys
  cert          Create and inspect TLS certificates
  auth          Allow nodes to start without authentication again
Monitor:
  status        Show the health of a node
  top           Show live activity
  doctor        Check for problems and suggest fixes
  members       List the nodes of the cluster
  shards        List shards with their leaders and replicas
  events        Show recent cluster events
  audit         Show the audit log
Maintain and recover:
  node          Drain or remove a node
  shard         Move or repair a shard, or choose its leader
  rebalance     Show the moves that would balance the cluster
  upgrade       Show or finalize an upgrade
  backup        Create, list and verify backups
  restore       Restore a cluster or one tenant from a backup
  recover       Form a new cluster from the surviving nodes
Tools:
  context       Save endpoints and switch between them
  bench         Measure throughput and latency
  simulate      Simulate replication under faults
  completion    Print a shell completion script
  version       Print the version
)";

/// Appends `text` to `line`, breaking before `separator`, which begins with a space. Continuation lines are indented.
std::string wrap_help(std::string line, std::string_view text, std::size_t indent, std::string_view separator = " ") {
  std::string out;
  for (bool first = true; !text.empty(); first = false) {
    auto part = text.substr(0, text.find(separator, 1));
    text.remove_prefix(part.size());
    if (!first && line.size() + part.size() > help_columns) {
      out += line + '\n';
      line.assign(indent, ' ');
      part.remove_prefix(1);
    }
    line += part;
  }
  return out + line + '\n';
}

using help_rows = std::vector<std::pair<std::string, std::string_view>>;

/// Formats names and their descriptions in two columns.
std::string help_table(const help_rows& rows) {
  std::size_t width = 0;
  for (const auto& row : rows) width = std::max(width, row.first.size());
  std::string out;
  for (const auto& [name, text] : rows) out += wrap_help(fmt::format("  {:{}}  ", name, width), text, width + 4);
  return out;
}

std::string flag_table(std::span<const cli_flag> flags) {
  help_rows rows;
  for (const auto& flag : flags)
    rows.emplace_back(fmt::format("--{}{}{}", flag.name, flag.value.empty() ? "" : " ", flag.value), flag.help);
  return help_table(rows);
}

/// Formats each line of `usage`, which has one line per form of the command.
std::string usage_lines(std::string_view usage) {
  std::string out;
  while (!usage.empty()) {
    const auto form = usage.substr(0, usage.find('\n'));
    usage.remove_prefix(std::min(usage.size(), form.size() + 1));
    constexpr std::string_view label = "usage: ";
    const std::string margin(form.starts_with(' ') ? 0 : label.size(), ' ');
    out += wrap_help(out.empty() ? std::string{label} : margin, form, label.size(), " [-");
  }
  return out;
}

} // namespace

void print_overview() { fmt::print("{}", overview_text); }

bool print_noun_help(const std::vector<cli_command>& all, const std::string& noun) {
  help_rows verbs;
  std::string example;
  for (const auto& command : all) {
    if (!command.name.starts_with(noun + " ")) continue;
    const std::string_view summary = command.summary;
    const auto stop = summary.find(". ");
    verbs.emplace_back(command.name, stop == summary.npos ? summary : summary.substr(0, stop + 1));
    if (example.empty()) example = command.examples.substr(0, command.examples.find('\n') + 1);
  }
  if (verbs.empty()) return false;
  fmt::print("{}\nSubcommands:\n{}\nRun burrow {} SUBCOMMAND --help for its flags and examples.\n", example,
             help_table(verbs), noun);
  return true;
}

void print_command_help(const cli_command& command) {
  fmt::print("{}\n{}\n{}", command.examples, wrap_help("", command.summary, 0), usage_lines(command.usage));
  if (!command.flags.empty()) fmt::print("\nFlags:\n{}", flag_table(command.flags));
  fmt::print("\nFlags of every command:\n{}", flag_table(shared_flags()));
}

} // namespace burrow
