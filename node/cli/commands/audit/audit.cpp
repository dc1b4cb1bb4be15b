// `burrow audit`: the audit log of one node or of all.
#include "node/base/text.hpp"
#include "node/cli/commands/command.hpp"

namespace burrow {
namespace {

/// Warns if the response lacks the entries of some nodes, and returns the exit code.
int report_missing_nodes(const cli_json& page) {
  for (const auto& name : page.at("missing"))
    fmt::print(stderr, "warning: the entries of {} are missing; it does not respond\n",
               one_line(name.get<std::string>(), 64));
  return page.at("missing").empty() ? exit_done : exit_warnings;
}

int audit_lines(const cli_context& context) {
  const bool all_nodes = context.has("all-nodes");
  const auto query = with_query(
      fmt::format("?limit={}", context.number("limit", 100, 1, 1000)),
      {{"about", context.option("about")}, {"since", context.option("since")}, {"all_nodes", all_nodes ? "true" : ""}});
  cli_client client(context);
  const auto page = client.get("/admin/v1/audit" + query, "entries");
  const int done = all_nodes ? report_missing_nodes(page) : exit_done;
  if (print_json_list(context, page.at("entries"))) return done;
  std::vector<std::string> heads{"AT", "WHO", "EVENT", "OUTCOME", "WHAT"};
  if (all_nodes) heads.insert(heads.begin() + 1, "NODE");
  std::vector<std::vector<std::string>> rows;
  for (const auto& e : page.at("entries")) {
    std::string facts;
    for (const auto& [name, value] : e.at("facts").items())
      facts += fmt::format("{}{}={}", facts.empty() ? "" : " ", name, value.get<std::string>());
    rows.push_back({text_of(e, "at"), one_line(text_of(e, "who"), 40), text_of(e, "event"), text_of(e, "outcome"),
                    one_line(facts, 120)});
    if (all_nodes) rows.back().insert(rows.back().begin() + 1, text_of(e, "node"));
  }
  print_table(context, heads, rows, "no entries");
  return done;
}

constexpr cli_flag audit_flags[] = {
    {"all-nodes", "", "Merge the logs of all nodes. Exits with 8 if a node's entries are missing. Default: this node."},
    {"about", "WORDS", "Show only entries that contain WORDS, ignoring case. Default: all."},
    {"since", "TIME", "Start at a time such as 2026-01-31T12:00:00Z. Default: no time limit."},
    {"limit", "N", "Maximum number of entries, 1 to 1000. Default: 100."},
};

} // namespace

std::vector<cli_command> audit_commands() {
  return {{"audit", "burrow audit [--all-nodes] [--about WORDS] [--since TIME] [--limit N]",
           "Show the audit log of this node or of all nodes, newest entry first.",
           "  burrow audit\n  burrow audit --all-nodes --about demo/jobs --limit 20\n", audit_flags, arg::list(),
           audit_lines}};
}

} // namespace burrow
