// `burrow status`: how the node is, in five lines or as JSON.
#include "node/base/resource_usage.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/local_node.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

namespace burrow {
namespace {

std::uint64_t number(const cli_json& from, const char* part, const char* key) {
  return from.contains(part) && from[part].contains(key) ? from[part][key].get<std::uint64_t>() : 0;
}

/// A line for each shard that needs somebody's attention; nothing if none does.
void print_shards(const cli_json& shards) {
  if (const auto off = shards.find("out_of_service"); off != shards.end())
    for (const auto& one : *off)
      fmt::print("shard {:<3} {}: {}\n", one.value("shard", 0), one.value("state", "?"), one.value("why", ""));
  if (const auto ahead = shards.find("time_ahead"); ahead != shards.end())
    for (const auto& one : *ahead)
      fmt::print("shard {:<3} time is {:.1f} s ahead of the clock and runs at half speed\n", one.value("shard", 0),
                 one.value("seconds", 0.0));
}

void print_catching_up(const cli_json& cluster) {
  for (const auto& node : cluster.value("catching_up", cli_json::array())) {
    const auto count = [&](const char* key) { return node.value(key, std::uint64_t{0}); };
    fmt::print("copying   {} is behind on {}", node.value("node", "?"), human_count(count("shards"), "shard"));
    if (count("stored_bytes") > 0)
      fmt::print("   {} received, {} on the leaders' disks", human_size(count("copied_bytes")),
                 human_size(count("stored_bytes")));
    if (count("entries") > 0) fmt::print("   log entries to go: {}", human_count(count("entries")));
    fmt::print("\n");
  }
}

void print_status(const cli_json& s) {
  const auto free = number(s, "disk", "free");
  fmt::print("node      {}   zone {}   {}   up {}   version {}\n", s.value("node", "?"), s.value("zone", "?"),
             s.value("state", "?"), human_time(static_cast<double>(s.value("uptime_s", 0))), s.value("version", "?"));
  fmt::print("shards    {}   leads {}   damaged {}   accounts active {}   queues active {}   shards per account {}\n",
             number(s, "shards", "count"), number(s, "shards", "leads"), number(s, "shards", "damaged"),
             number(s, "actors", "tenants"), number(s, "actors", "queues"), number(s, "shards", "per_account"));
  print_shards(s.at("shards"));
  if (const auto c = s.find("cluster"); c != s.end() && c->is_object()) {
    const auto known = [&](const char* key) {
      return c->contains(key) && c->at(key).is_number() ? human_count(c->at(key).get<std::uint64_t>()) : "?";
    };
    fmt::print("cluster   {} of {} nodes respond, {} zones   {} shards, {} without leader, {} short of replicas\n",
               known("up"), known("nodes"), known("zones"), known("shards"), known("without_leader"),
               known("short_of_replicas"));
    print_catching_up(*c);
  }
  const auto& traffic = s.at("traffic");
  fmt::print("traffic   {:.1f} changes/s over the last {}   {} in total\n", traffic.value("commands_per_s", 0.0),
             human_time(traffic.value("over_s", 0.0)), human_count(number(s, "traffic", "commands")));
  fmt::print("backlog   {}{} in {}, {}\n", s.at("backlog").value("exact", false) ? "" : "at least ",
             human_count(number(s, "backlog", "messages"), "message"),
             human_count(number(s, "backlog", "queues"), "queue"), human_size(number(s, "backlog", "bytes")));
  const auto used = number(s, "disk", "used");
  const auto* const low = number(s, "cluster", "nodes") > 1
                              ? "   LOW: inserts are refused where a majority of a shard's disks is low"
                              : "   LOW: inserts are refused";
  fmt::print("disk      {} free, {} used ({} %){}\n", human_size(free), human_size(used), used_per_cent(used, free),
             s.at("disk").value("hung", false)   ? "   HUNG: writes do not complete"
             : s.at("disk").value("stop", false) ? "   STOPPED: all writes are refused"
             : s.at("disk").value("low", false)  ? low
                                                 : "");
  if (const auto last = s.find("last_backup"); last != s.end() && last->is_object())
    fmt::print("backup    {} as of {} in {}\n", human_size(last->value("bytes", std::uint64_t{0})),
               last->value("created", "?"), one_line(last->value("directory", "?"), 60));
  else
    fmt::print("backup    never\n");
  const auto loss = s.value("can_lose_text", s.value("can_lose", "?")), hint = s.value("hint", "");
  const bool is_explained = s.value("can_lose", "") == "nothing" && s.contains("can_lose_text");
  fmt::print("can lose  {}{}\n", loss, hint.empty() || is_explained ? "" : "   (" + hint + ")");
  for (const auto& problem : s.value("problems", std::vector<std::string>{}))
    fmt::print("PROBLEM   {}\n", one_line(problem, 1000));
  if (s.value("insecure_cluster", false))
    fmt::print(
        "INSECURE  the cluster ports use a non-loopback address without certificates: anyone can impersonate a node\n");
  if (s.value("insecure_http", false))
    fmt::print("INSECURE  HTTP uses a non-loopback address, and {}\n",
               s.value("auth", "none") == "none" ? "authentication is off" : "there is no TLS");
}

cli_client status_client(const cli_context& context) {
  if (!context.has("container")) return cli_client(context);
  if (!context.endpoint.empty() || !context.named_context.empty())
    throw cli_failure(exit_usage, "--container cannot be used with --endpoint or --context");
  const auto directory = or_fail(container_data_directory(), exit_unreachable);
  if (!directory) return cli_client(context);
  return {or_fail(local_node_client(*directory, context.timeout_s), exit_unreachable), context.timeout_s};
}

int status(const cli_context& context) {
  auto client = status_client(context);
  const auto parsed = client.get("/admin/v1/status", "traffic");
  if (!print_json_list(context, parsed)) print_status(parsed);
  return parsed.value("state", "") == "failing" ? exit_failed : exit_done;
}

constexpr cli_flag status_flags[] = {
    {"container", "", "If this container has a node, use it and ignore the variables and contexts of clients."}};

} // namespace

std::vector<cli_command> status_commands() {
  return {{"status", "burrow status [--container]", "Show the health, traffic, backlog and disk space of a node.",
           "  burrow status\n  burrow status --output json | jq .backlog\n", status_flags, arg::list(), status}};
}

} // namespace burrow
