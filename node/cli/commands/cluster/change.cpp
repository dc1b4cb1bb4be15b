// `burrow node drain|decommission|leave, shard transfer-leader|unpin|move, rebalance`: changes to a cluster. Each shows
// its plan first, and is refused where it would lower safety. The work is the cluster's: these commands only watch.
#include "node/base/text.hpp"
#include "node/cli/output/progress.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/optional_reads.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <thread>

namespace burrow {
namespace {

/// Returns the plan.
cli_json order(cli_client& client, const cli_json& change) {
  return json_of(client.send("POST", "/admin/v1/cluster", {.json = change}), "allowed");
}

void print_moves(const cli_json& plan, const char* key, const char* what) {
  const auto list = plan.value(key, cli_json::array());
  if (list.empty()) return;
  fmt::print("{}", what);
  std::size_t shown = 0;
  for (const auto& m : list) {
    if (++shown > 8) break;
    fmt::print("{} {}: {} -> {}", shown == 1 ? "" : ",", number_of(m, "shard"), text_of(m, "from"), text_of(m, "to"));
  }
  if (list.size() > 8) fmt::print(", and {} more", list.size() - 8);
  fmt::print("\n");
}

/// Shows the plan, and fails unless it may be done, with or without force.
void show_plan(const cli_context& context, const cli_json& plan, bool force) {
  if (context.output != output_format::table) {
    fmt::print("{}\n", plan.dump(2));
  } else {
    if (const auto summary = text_of(plan, "summary"); summary != "-" && !summary.empty()) fmt::print("{}\n", summary);
    print_moves(plan, "leaders", "leaders of shards ");
    print_moves(plan, "replicas", "replicas of shards");
  }
  if (plan.value("allowed", false) || (force && plan.value("forceable", false))) return;
  const bool forceable = plan.value("forceable", false);
  throw cli_failure(exit_refused, "{}{}", text_of(plan, "refusal"),
                    forceable ? "; to proceed anyway, pass --force \"reason\"" : "");
}

/// Shows the plan of `what`, asks `question` if there is one, and has it carried out. False if it was only shown.
bool carry_out(const cli_context& context, cli_client& client, cli_json what, const std::string& question = {}) {
  what["dry_run"] = true;
  const auto plan = order(client, what);
  const auto reason = context.option("force");
  show_plan(context, plan, !reason.empty());
  if (context.has("check") || context.has("dry-run")) return false;
  if (!question.empty()) confirm(context, question);
  what["dry_run"] = false;
  what["force"] = !reason.empty();
  what["reason"] = reason;
  order(client, what);
  return true;
}

/// What a command that only watches says when it is interrupted: the work goes on without it.
std::string goes_on;
extern "C" void leave_it_going(int) {
  static_cast<void>(!::write(STDERR_FILENO, goes_on.data(), goes_on.size()));
  ::_exit(exit_interrupted);
}

void on_interrupt(std::string text) {
  goes_on = "\n" + std::move(text) + "\n";
  std::signal(SIGINT, leave_it_going);
  std::signal(SIGTERM, leave_it_going);
}

/// Waits until `count` is 0, or until the time is over. Returns its last known value.
std::optional<std::uint64_t> watch(const cli_context& context, double most_s, const char* label,
                                   const std::function<std::optional<std::uint64_t>()>& count) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::duration<double>(most_s);
  progress_bar bar(label, !context.quiet, " shards");
  std::optional<std::uint64_t> last;
  for (std::uint64_t first = 0;;) {
    if (const auto left = count()) {
      last = left;
      first = std::max(first, *left);
      bar.show(first - *left, first);
    }
    if (last == 0U || std::chrono::steady_clock::now() > until) return last;
    std::this_thread::sleep_for(std::chrono::milliseconds(300));
  }
}

std::string shards_left(std::optional<std::uint64_t> count) {
  return count ? std::to_string(*count) : "an unknown number of";
}

/// What a node leads or votes for, as the members say; 0 when it is no member any more and `may_go`. A number that is
/// missing says nothing: a new leader of the metadata does not know it yet.
std::function<std::optional<std::uint64_t>()> counted(cli_client& client, const std::string& node, const char* what,
                                                      bool may_go) {
  return [reads = optional_reads(client), node, what, may_go,
          has_warned = false]() mutable -> std::optional<std::uint64_t> {
    const auto page = reads.get("the members", "/admin/v1/members", "members").value;
    if (page.is_null()) return std::nullopt;
    if (!page.value("complete", true)) {
      if (!has_warned) fmt::print(stderr, "warning: the metadata shard did not respond, so the progress is unknown\n");
      has_warned = true;
      return std::nullopt;
    }
    for (const auto& m : page.at("members")) {
      if (text_of(m, "node") != node) continue;
      return m.contains(what) && m[what].is_number() ? std::optional(m[what].get<std::uint64_t>()) : std::nullopt;
    }
    return may_go ? std::optional(std::uint64_t{0}) : std::nullopt;
  };
}

int node_drain(const cli_context& context) {
  cli_client client(context);
  const auto& node = context.words[0];
  const char* const action = context.has("undo") ? "undo" : "drain";
  // It usually follows a restart, when a node may still be starting or have an outdated shard map.
  if (context.has("undo")) client.retry(retry_policy::startup);
  if (!carry_out(context, client, {{"action", action}, {"node", node}})) return exit_done;
  if (context.has("undo")) {
    if (!context.quiet) fmt::print(stderr, "{} accepts leaders and replicas again\n", node);
    return exit_done;
  }
  on_interrupt(fmt::format(
      "the drain continues; watch it with burrow members, or undo it with burrow node drain {} --undo", node));
  client.retry(retry_policy::other_node);
  const auto left = watch(context, context.timeout_s, "draining", counted(client, node, "leads", false));
  if (left == 0U) {
    if (!context.quiet)
      fmt::print(stderr, "{} leads no shards and can be restarted. To undo: burrow node drain {} --undo\n", node, node);
    return exit_done;
  }
  throw cli_failure(exit_warnings, "{} still leads {} shards; the drain continues, watch it with burrow members", node,
                    shards_left(left));
}

int node_decommission(const cli_context& context) {
  cli_client client(context);
  const auto& node = context.words[0];
  if (!carry_out(context, client, {{"action", "decommission"}, {"node", node}},
                 fmt::format("This moves all shards off {} and removes it permanently.", node)))
    return exit_done;
  if (context.has("no-wait")) return exit_done;
  on_interrupt(fmt::format(
      "the shards keep moving; watch with burrow members, or cancel with burrow node drain {} --undo", node));
  client.retry(retry_policy::other_node);
  const auto left = watch(context, context.timeout_s, "moving", counted(client, node, "voters", true));
  if (left == 0U) {
    if (!context.quiet)
      fmt::print(stderr, "{} holds no shards and can be stopped. To add it again, delete its data directory first.\n",
                 node);
    return exit_done;
  }
  throw cli_failure(exit_warnings,
                    "{} still holds {} shards, which keep moving; watch with burrow members, "
                    "or cancel with burrow node drain {} --undo",
                    node, shards_left(left), node);
}

/// Whether the cluster lists the node and has no request to remove it. Such a node may hold no shard.
bool needs_decommission(optional_reads& reads, const std::string& node) {
  const auto page = reads.get("the members", "/admin/v1/members", "members").value;
  if (page.is_null()) return false;
  for (const auto& member : page.at("members"))
    if (text_of(member, "node") == node) return text_of(member, "state") != "leaving";
  return false;
}

/// Empties the asked node: what decommission does, watched from the node itself, which holds less and less.
void empty_for_good(const cli_context& context, cli_client& client, const std::string& node) {
  if (!carry_out(context, client, {{"action", "decommission"}, {"node", node}},
                 fmt::format("{} will leave the cluster permanently.", node)))
    return;
  on_interrupt(fmt::format(
      "{0} keeps moving its shards; run burrow node leave again to finish, or cancel with burrow node drain {0} --undo",
      node));
  optional_reads reads(client);
  const auto held = [&reads, &node]() -> std::optional<std::uint64_t> {
    const auto now = reads.get("the node's status", "/admin/v1/status", "shards").value;
    if (now.is_null()) return std::nullopt;
    const auto count = now.at("shards").value("count", std::uint64_t{0});
    // Without shards to move, the request may not have taken effect yet.
    return count == 0 && needs_decommission(reads, node) ? std::nullopt : std::optional(count);
  };
  const auto most = static_cast<double>(context.number("wait", 3600, 1, 1'000'000));
  const auto left = watch(context, most, "leaving", held);
  if (left == 0U) return;
  throw cli_failure(exit_warnings,
                    "{0} still holds {1} shards, which keep moving; run burrow node leave "
                    "again to finish, or cancel with burrow node drain {0} --undo",
                    node, shards_left(left));
}

int node_leave(const cli_context& context) {
  if (split_endpoints(endpoint_list_of(context).urls).size() > 1)
    throw cli_failure(exit_usage,
                      "this command removes the node that it connects to; pass only that one as --endpoint");
  cli_client client(context);
  const auto status = client.get("/admin/v1/status", "shards");
  optional_reads reads(client);
  const auto node = text_of(status, "node");
  if (!context.words.empty() && context.words[0] != node)
    throw cli_failure(
        exit_usage,
        "the endpoint belongs to {0}, not {1}; use the endpoint of {1}, or run burrow node decommission {1}", node,
        one_line(context.words[0], 60));
  if (!status.contains("cluster"))
    throw cli_failure(exit_refused, "{} is not part of a cluster; stop the process instead", node);
  if (status.at("shards").value("count", 0U) > 0 || needs_decommission(reads, node)) {
    empty_for_good(context, client, node);
    if (context.has("dry-run")) return exit_done;
  }
  if (context.has("dry-run")) {
    fmt::print("{} holds no shards; it would stop, and its data directory could not be used again.\n", node);
    return exit_done;
  }
  const auto left = client.send("POST", "/admin/v1/leave", {.json = cli_json::object()});
  if (context.output != output_format::table) fmt::print("{}\n", left.body);
  if (!context.quiet)
    fmt::print(
        stderr,
        "{} has left the cluster permanently and is stopping. To add it again, delete its data directory first.\n",
        node);
  return exit_done;
}

int shard_order(const cli_context& context, cli_json what) {
  cli_client client(context);
  const auto shard = parse_number(context.words[0]);
  if (!shard || *shard > 1024)
    throw cli_failure(exit_usage, "SHARD must be a number from 0 to 1024, not \"{}\"", one_line(context.words[0], 40));
  what["shard"] = *shard;
  if (what["action"] != "unpin") {
    if (context.option("to").empty()) throw cli_failure(exit_usage, "--to NODE is missing");
    what["to"] = context.option("to");
  }
  if (!carry_out(context, client, std::move(what))) return exit_done;
  if (!context.quiet) fmt::print(stderr, "started; watch with: burrow shards {}\n", *shard);
  return exit_done;
}

int transfer_leader(const cli_context& context) { return shard_order(context, {{"action", "transfer"}}); }

int unpin_leader(const cli_context& context) { return shard_order(context, {{"action", "unpin"}}); }

int shard_move(const cli_context& context) {
  if (context.option("from").empty()) throw cli_failure(exit_usage, "--from NODE is missing");
  return shard_order(context, {{"action", "move"}, {"from", context.option("from")}});
}

int rebalance(const cli_context& context) {
  cli_client client(context);
  const auto plan = order(client, {{"action", "rebalance"}, {"dry_run", true}});
  show_plan(context, plan, false);
  return exit_done;
}

constexpr cli_flag plan_only{"dry-run", "", "Show the plan without changing anything."};
constexpr cli_flag force_drain{"force", "REASON",
                               "Proceed even if shards would stop, or another zone is being drained. REASON is written "
                               "to the audit log. Default: refuse."};
constexpr cli_flag force_removal{"force", "REASON",
                                 "Proceed even if a zone would lose its only replica of a shard. REASON is written to "
                                 "the audit log. Default: refuse."};
constexpr cli_flag drain_flags[] = {
    {"undo", "", "Cancel a drain or decommission, so that the node accepts leaders and replicas again."},
    {"check", "", "Same as --dry-run."},
    plan_only,
    force_drain};
constexpr cli_flag decommission_flags[] = {
    plan_only, {"no-wait", "", "Return without waiting for the shards to move."}, force_removal};
constexpr cli_flag leave_flags[] = {
    plan_only, {"wait", "SECONDS", "Time to wait for the shards to move. Default: 3600."}, force_removal};
constexpr cli_flag transfer_flags[] = {{"to", "NODE", "Voter that becomes the leader. Required."}, plan_only};
constexpr cli_flag unpin_flags[] = {plan_only};
constexpr cli_flag shard_move_flags[] = {{"from", "NODE", "Node that holds the replica. Required."},
                                         {"to", "NODE", "Node that receives the replica. Required."},
                                         plan_only};
constexpr cli_flag rebalance_flags[] = {{"dry-run", "", "Has no effect: this command never changes anything."}};

} // namespace

std::vector<cli_command> change_commands() {
  return {
      {"node drain", "burrow node drain NODE [--undo] [--check] [--dry-run] [--force REASON]",
       "Move all leaders off a node, for example before a restart. The command waits for up to --timeout seconds; the "
       "drain continues after that.",
       "  burrow node drain n2\n  burrow node drain n2 --undo\n", drain_flags, arg::list(arg::node), node_drain},
      {"node decommission", "burrow node decommission NODE [--dry-run] [--no-wait] [--force REASON]",
       "Move all shards off a node and remove it permanently. The command waits for up to --timeout seconds; the "
       "shards keep moving after that.",
       "  burrow node decommission n2 --dry-run\n  burrow node decommission n2 --yes --timeout 600\n",
       decommission_flags, arg::list(arg::node), node_decommission},
      {"node leave", "burrow node leave [NODE] [--dry-run] [--wait SECONDS] [--force REASON]",
       "Empty this node, remove it from the cluster permanently, and stop it. Safe to repeat.",
       "  burrow node leave --dry-run\n  burrow node leave n2 --endpoint http://127.0.0.1:8181 --yes\n", leave_flags,
       arg::list(arg::node.optional()), node_leave},
      {"shard transfer-leader", "burrow shard transfer-leader SHARD --to NODE [--dry-run]",
       "Move a shard's leader to another of its voters and pin it there.",
       "  burrow shard transfer-leader 7 --to n2\n  burrow shard transfer-leader 7 --to n2 --dry-run\n", transfer_flags,
       arg::list(arg::shard), transfer_leader},
      {"shard unpin", "burrow shard unpin SHARD [--dry-run]", "Let the cluster choose a shard's leader again.",
       "  burrow shard unpin 7\n  burrow shard unpin 7 --dry-run\n", unpin_flags, arg::list(arg::shard), unpin_leader},
      {"shard move", "burrow shard move SHARD --from NODE --to NODE [--dry-run]",
       "Move a replica to another node in the same zone.",
       "  burrow shard move 7 --from n2 --to n5\n  burrow shard move 7 --from n2 --to n5 --dry-run\n", shard_move_flags,
       arg::list(arg::shard), shard_move},
      {"rebalance", "burrow rebalance [--dry-run]",
       "Show the moves that would balance the cluster. The cluster performs them automatically.",
       "  burrow rebalance --dry-run\n  burrow rebalance --dry-run --output json\n", rebalance_flags, arg::list(),
       rebalance},
  };
}

} // namespace burrow
