#include "node/cli/commands/queue/kinds.hpp"

#include "actors/gateway/api/references.hpp"
#include "node/admin/messages/kind_table.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/names/names.hpp"
#include "node/cli/output/job_output.hpp"
#include "node/cli/output/progress.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

constexpr std::size_t kind_columns_max = 128;

cli_json read_kinds_page(const cli_context& context, cli_client& client, const std::string& after = {}) {
  const auto target = with_query("/admin/v1/kinds", {{"account", context.target.account},
                                                     {"queue", context.target.name},
                                                     {"all", context.has("all") ? "true" : ""},
                                                     {"after", after}});
  return client.get(target, "kinds");
}

/// Of the queue and its dead-letter queue together.
std::uint64_t sum_with_dead_letters(const cli_json& page, const char* name) {
  const auto& dead = page.at("dead_letters");
  return count_in(page, name) + (dead.is_object() ? count_in(dead, name) : 0);
}

/// Returns the last page, with the kinds of all.
cli_json read_all_kinds(const cli_context& context, cli_client& client) {
  client.retry(retry_policy::refusals); // it can reach the account's rate
  progress_bar progress("counting", !context.quiet, "messages");
  kind_table table;
  std::uint64_t examined = 0;
  cli_json page, finished;
  do {
    page = read_kinds_page(context, client, page.is_null() ? "" : text_of(page, "next"));
    table.add_rows(page.at("kinds"));
    if (finished.is_null()) finished = page.value("finished", cli_json()); // only the first page has it
    examined += sum_with_dead_letters(page, "looked_at");
    progress.show(examined, std::max(examined, sum_with_dead_letters(page, "total")));
  } while (page.at("next").is_string());
  page["kinds"] = table.to_json(kind_rows_max);
  page["finished"] = std::move(finished);
  return page;
}

/// Adds the members of the finished jobs to the counts of their kind. Scripts take a row for jobs in the queue, so only
/// a table with headers gets rows for kinds that have none there.
cli_json kinds_with_durations(const cli_context& context, const cli_json& page) {
  auto kinds = page.at("kinds");
  const auto finished = page.value("finished", cli_json());
  if (finished.is_null()) return kinds;
  const bool adds_rows = context.output == output_format::table && context.heads;
  for (const auto& done : finished.at("kinds")) {
    const auto row = std::find_if(kinds.begin(), kinds.end(), [&](const cli_json& counts) {
      return counts.at("kind") == done.at("kind") && !counts.contains("other_kinds");
    });
    if (row != kinds.end()) {
      row->update(done);
    } else if (adds_rows && kinds.size() < 2 * kind_rows_max) {
      kinds.push_back(done);
      kinds.back()["oldest_wait"] = nullptr;
    }
  }
  return kinds;
}

void append_duration_columns(const cli_context& context, std::vector<std::string>& headers, table_rows& rows,
                             const cli_json& kinds) {
  append_optional_column(context, headers, rows, kinds, "DONE", [](const cli_json& counts) {
    return counts.contains("done") ? human_count(count_in(counts, "done")) : "";
  });
  for (const auto& [header, member] : {std::pair{"MEDIAN", "median_ms"}, std::pair{"SLOWEST", "slowest_ms"}})
    append_optional_column(context, headers, rows, kinds, header,
                           [name = member](const cli_json& counts) { return running_time_text(counts, name); });
}

void note_durations(const cli_context& context, const cli_json& page) {
  const auto finished = page.value("finished", cli_json());
  if (finished.is_null() || context.quiet || !context.heads) return;
  if (count_in(finished, "keep_finished") == 0) {
    fmt::print(stderr, "note: to see running times, run: burrow queue settings {} keep_finished=1h\n",
               advice_argument(context.target.shown()));
    return;
  }
  const auto& kinds = finished.at("kinds");
  if (kinds.empty()) return;
  fmt::print(stderr, "note: DONE counts the jobs since {}; of Celery's tasks, also the attempts that failed\n",
             text_of(finished, "since").substr(0, 19));
  if (std::any_of(kinds.begin(), kinds.end(), [](const cli_json& one) { return count_in(one, "timed") == 0; }))
    fmt::print(stderr, "note: workers report running times from 0.9.0 on, and Celery only with task_acks_late\n");
}

std::vector<std::string> kind_row(const cli_json& counts, const cli_json& page) {
  std::vector<std::string> row;
  if (counts.contains("other_kinds"))
    row.push_back(fmt::format("({})", human_count(count_in(counts, "other_kinds"), "other kind")));
  else
    row.push_back(counts.at("kind").is_null() ? "(no kind)"
                                              : printable_prefix(text_of(counts, "kind"), kind_columns_max));
  for (const char* const phase : job_phase_names) row.push_back(human_count(count_in(counts, phase)));
  if (page.at("dead_letters").is_null()) row.back() = "-";
  const auto& wait = counts.at("oldest_wait");
  row.push_back(wait.is_null() ? "-" : human_time(wait.get<double>()));
  return row;
}

int show_kinds(const cli_context& context) {
  cli_client client(context);
  const auto page = context.has("all") ? read_all_kinds(context, client) : read_kinds_page(context, client);
  const bool is_complete = page.at("complete");
  const auto shown = kinds_with_durations(context, page);
  if (!print_json_list(context, shown)) {
    std::vector<std::string> headers{"KIND", "WAITING", "DEFERRED", "CLAIMED", "RETRYING", "DEAD", "OLDEST"};
    table_rows rows;
    for (const auto& counts : shown) rows.push_back(kind_row(counts, page));
    append_duration_columns(context, headers, rows, shown);
    print_table(context, headers, rows, is_complete ? "no jobs" : "no jobs among the messages that were examined");
    note_durations(context, page);
  }
  if (!is_complete)
    fmt::print(stderr, "warning: counts and waits are of {} examined, among {}; --all examines every one\n",
               human_count(sum_with_dead_letters(page, "looked_at"), "message"),
               human_count(sum_with_dead_letters(page, "total")));
  if (page.at("restricted") == true && !context.quiet)
    fmt::print(stderr, "note: the dead-letter queue is outside the key's patterns, and was not examined\n");
  const auto& kinds = page.at("kinds");
  if (!context.quiet && !kinds.empty() && kinds.front().at("kind").is_null())
    fmt::print(stderr, "note: jobs with no kind lack the metadata task, kind, type and schedule. If Celery sends them "
                       "through SQS, queue messages shows their names, and --where headers.task=NAME selects them\n");
  optional_reads reads(client);
  if (count_in(page, "total") == 0) note_unknown_queue(context, reads);
  return is_complete ? exit_done : exit_warnings;
}

constexpr cli_flag kinds_flags[] = {{"all", "", "Examine every message, instead of both ends of a long queue."}};

} // namespace

std::string common_kinds_text(const cli_json& kinds) {
  std::string text;
  for (const auto& one : kinds)
    text += fmt::format("{}{} ({})", text.empty() ? "" : ", ", printable_prefix(text_of(one, "kind"), kind_columns_max),
                        human_count(count_in(one, "count")));
  return text;
}

void note_hidden_kinds(const cli_context& context, const cli_json& page) {
  if (!context.quiet && context.output == output_format::table && page.value("kinds_hidden", false))
    fmt::print(stderr, "note: kinds are hidden by dashboard.bodies\n");
}

void append_optional_column(const cli_context& context, std::vector<std::string>& headers, table_rows& rows,
                            const cli_json& items, std::string header,
                            const std::function<std::string(const cli_json&)>& cell_of) {
  if (!context.heads) return;
  std::vector<std::string> cells;
  for (const auto& item : items) cells.push_back(cell_of(item));
  if (std::ranges::all_of(cells, &std::string::empty)) return;
  headers.push_back(std::move(header));
  for (std::size_t i = 0; i < cells.size(); ++i) rows.at(i).push_back(cells[i].empty() ? "-" : cells[i]);
}

std::vector<cli_command> kind_commands() {
  return {
      {"queue kinds", "burrow queue kinds ACCOUNT/QUEUE [--all]",
       "Count a queue's jobs and dead letters by kind. A job's kind is its metadata task, kind, type or schedule. "
       "CLAIMED includes the jobs that workers have prefetched. "
       "OLDEST is the longest wait of a waiting job. With keep_finished, DONE, MEDIAN and SLOWEST describe up to 1000 "
       "recent jobs and their running times; --no-headers omits them. The command exits with 8 if it has not examined "
       "every message.",
       "  burrow queue kinds demo/jobs\n  burrow queue kinds demo/jobs --all --output json\n", kinds_flags,
       arg::list(arg::queue), show_kinds},
  };
}

} // namespace burrow
