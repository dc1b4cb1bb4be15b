#include "node/cli/commands/queue/failures.hpp"

#include "actors/gateway/api/references.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/queue/kinds.hpp"
#include "node/cli/commands/queue/search.hpp"
#include "node/cli/names/names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace burrow {
namespace {

std::string failure_view_target(const std::string& view, const named_queue& target) {
  return with_query("/admin/v1/" + view, {{"account", target.account}, {"queue", target.name}});
}

std::string holder_name(const cli_json& row) { return text_of(row, "account") + "/" + text_of(row, "queue"); }

std::string group_error_text(const cli_json& group) {
  if (group.contains("other_errors")) return "(other errors)";
  constexpr std::size_t width = 120; // a status often comes last
  if (group.contains("error_pattern")) return one_line(text_of(group, "error_pattern"), width);
  return one_line(text_of(group, "error"), width) + (group.contains("error_varies") ? " (and similar)" : "");
}

std::string retry_error_text(const cli_json& page, const cli_json& group) {
  if (group.contains("error") || group.contains("other_errors")) return group_error_text(group);
  return page.value("errors_hidden", false) ? "(hidden by dashboard.bodies)" : "(no error was reported)";
}

std::string group_kinds_text(const cli_json& group) {
  return common_kinds_text(group.value("kinds", cli_json::array()));
}

/// The column ERROR is there only if a worker has reported one.
void print_dead_groups(const cli_context& context, const cli_json& groups) {
  const bool has_errors = std::any_of(groups.begin(), groups.end(), [](const auto& g) { return g.contains("error"); });
  std::vector<std::string> headers{"QUEUE", "SOURCE", "REASON", "COUNT", "FIRST", "LAST", "GROUP", "SAMPLE"};
  if (has_errors) headers.emplace_back("ERROR");
  table_rows rows;
  std::map<std::string, std::string> expiries;
  for (const auto& group : groups) {
    rows.push_back({one_line(holder_name(group), 40), one_line(text_of(group, "from"), 32), text_of(group, "reason"),
                    human_count(count_in(group, "count")), text_of(group, "first").substr(0, 19),
                    text_of(group, "last").substr(0, 19), text_of(group, "error_group"),
                    printable_prefix(text_of(group.at("sample"), "preview"), 24)});
    if (has_errors) rows.back().push_back(group_error_text(group));
    if (group.contains("oldest_expires")) expiries[holder_name(group)] = text_of(group, "oldest_expires");
  }
  append_optional_column(context, headers, rows, groups, "KINDS", group_kinds_text);
  fmt::print("{}", table_text(headers, rows, context.heads));
  if (context.quiet) return;
  for (const auto& [name, time] : expiries)
    fmt::print(stderr, "note: the oldest message of {} expires at {}\n", one_line(name, 511), time.substr(0, 19));
}

void warn_of_partial_scans(const cli_json& page) {
  fmt::print(stderr, "warning: examined only {} messages; there may be more\n", count_in(page, "looked_at"));
  for (const auto& one : page.value("partial", cli_json::array())) {
    const auto name = one_line(holder_name(one), 511);
    if (const auto examined = count_in(one, "looked_at"); examined > 0)
      fmt::print(stderr, "  {}: the newest {} of {}\n", name, human_count(examined),
                 human_count(count_in(one, "total")));
    else
      fmt::print(stderr, "  {}: its shard did not respond\n", name);
  }
}

/// Says no more than the view has seen.
std::string no_dead_letters_text(const cli_context& context, const cli_json& page) {
  if (!page.value("complete", false)) return "no dead letters among the messages that were examined";
  if (page.value("restricted", false)) return "no dead letters in the queues that the key's patterns cover";
  if (context.target.name.empty()) return "no dead letters";
  return fmt::format("no dead letters are stored in {}; omit the queue to see those that came from it",
                     context.target.shown());
}

int show_dead_letters(const cli_context& context) {
  const auto page = cli_client(context).get(failure_view_target("dead?ids=false", context.target), "groups");
  const auto& groups = page.at("groups");
  const bool is_complete = page.value("complete", false);
  if (!is_complete) warn_of_partial_scans(page);
  const bool is_json = print_json_list(context, groups);
  if (!is_json && !groups.empty()) print_dead_groups(context, groups);
  if (!groups.empty()) note_hidden_kinds(context, page);
  if (!context.quiet && !is_json && groups.empty())
    fmt::print(stderr, "{}\n", no_dead_letters_text(context, page));
  else if (!context.quiet && page.value("restricted", false))
    fmt::print(stderr, "note: queues outside the key's patterns were not examined\n");
  return is_complete ? exit_done : exit_warnings;
}

void print_job_groups(const cli_context& context, const cli_json& page, const cli_json& groups, const char* cause,
                      std::string_view if_empty) {
  std::vector<std::string> headers{"COUNT", "GROUP", "SAMPLE", cause};
  table_rows rows;
  for (const auto& group : groups)
    rows.push_back({human_count(count_in(group, "count")), text_of(group, "error_group"),
                    one_line(text_of(group.at("sample"), "id"), 32), retry_error_text(page, group)});
  append_optional_column(context, headers, rows, groups, "KINDS", group_kinds_text);
  print_table(context, headers, rows, if_empty);
}

void note_republished_jobs(const cli_context& context, const cli_json& groups) {
  const auto first = std::find_if(groups.begin(), groups.end(), [](const cli_json& group) {
    return group.contains("error_group") && group.at("sample").contains("republished");
  });
  if (first == groups.end() || context.quiet) return;
  fmt::print(stderr, "note: to run Celery's retries now, run: burrow queue retry {} --run-now --error-group {}\n",
             advice_argument(context.target.shown()), advice_argument(text_of(*first, "error_group")));
}

int show_retry_errors(const cli_context& context) {
  cli_client client(context);
  const auto page = client.get(failure_view_target("errors", context.target), "groups");
  const bool is_complete = page.value("complete", false);
  if (!is_complete) warn_of_partial_scans(page);
  if (!print_json_list(context, page.at("groups"))) {
    const auto& groups = page.at("groups");
    // Without headers, a script could not tell released jobs from failed ones.
    const auto released = context.heads ? page.value("released", cli_json::array()) : cli_json::array();
    if (!groups.empty() || released.empty())
      print_job_groups(context, page, groups, "ERROR",
                       is_complete ? "no job waits to retry" : "none of the examined jobs waits to retry");
    if (!groups.empty() && !released.empty()) fmt::print("\n");
    if (!released.empty()) print_job_groups(context, page, released, "RELEASED BECAUSE", {});
    if (!groups.empty()) note_hidden_kinds(context, {{"kinds_hidden", page.value("errors_hidden", false)}});
    note_republished_jobs(context, groups);
  }
  optional_reads reads(client);
  if (count_in(page, "looked_at") == 0) note_unknown_queue(context, reads);
  return is_complete ? exit_done : exit_warnings;
}

} // namespace

std::vector<std::string> retry_error_lines(optional_reads& reads, const named_queue& target) {
  constexpr std::size_t lines_max = 3;
  const auto page = reads.get("the errors of its jobs", failure_view_target("errors", target), "groups").value;
  std::vector<std::string> lines;
  if (page.is_null()) return lines;
  const auto add_lines = [&](const cli_json& groups, std::string_view noun) {
    for (std::size_t i = 0; i < std::min(groups.size(), lines_max); ++i)
      lines.push_back(fmt::format("{}{}: {}", page.value("complete", false) ? "" : "at least ",
                                  human_count(count_in(groups[i], "count"), noun), retry_error_text(page, groups[i])));
  };
  add_lines(page.at("groups"), "job");
  add_lines(page.value("released", cli_json::array()), "released job");
  return lines;
}

std::vector<cli_command> failure_commands() {
  return {
      {"queue dead", "burrow queue dead [ACCOUNT[/QUEUE]]",
       "Summarize dead letters by queue, source, reason and error. Errors that differ only in an address or number "
       "form one group, unless that is an HTTP or exit status. Pass its GROUP as --error-group to queue messages, "
       "redrive or purge.",
       "  burrow queue dead\n  burrow queue dead demo/jobs-dead --output json\n", no_flags,
       arg::list(arg::queue_filter.optional()), show_dead_letters},
      {"queue errors", "burrow queue errors ACCOUNT/QUEUE",
       "Show the commonest errors of the jobs that wait to retry. A second table has the reasons for which workers "
       "have released jobs; --no-headers omits it.",
       "  burrow queue errors demo/jobs\n", no_flags, arg::list(arg::queue), show_retry_errors},
  };
}

} // namespace burrow
