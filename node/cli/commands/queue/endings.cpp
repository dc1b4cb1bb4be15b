#include "node/cli/commands/queue/endings.hpp"

#include "actors/gateway/api/references.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/json_members.hpp"
#include "node/admin/messages/job_view.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/erased_endings.hpp"
#include "node/cli/commands/queue/kinds.hpp"
#include "node/cli/output/job_output.hpp"

#include <fmt/ranges.h>

#include <algorithm>

namespace burrow {
namespace {

struct ending_list {
  std::vector<std::string> jobs{}; ///< as the node wrote them, so that numbers keep their digits
  cli_json last_page{};            ///< without its jobs

  [[nodiscard]] bool has_more() const { return last_page.at("next").is_string(); }
};

// These return false if the text has another shape. They descend to each job, because scanning the page as one value
// would refuse a result that is nested as deeply as a node allows.

bool scan_ending_jobs(json_scan& scan, std::vector<std::string>& jobs) {
  if (!scan.take('[')) return false;
  if (scan.take(']')) return true;
  do {
    const char* const start = scan.at();
    if (!json_object(scan, [](std::string_view, std::string_view) { return true; })) return false;
    jobs.push_back(json_compact(std::string_view(start, scan.at())));
  } while (scan.take(','));
  return scan.take(']');
}

bool scan_ending_member(json_scan& scan, ending_list& list) {
  const char* const name_start = scan.at();
  if (!scan.string()) return false;
  const auto name = json_unquoted(std::string_view(name_start, scan.at()));
  if (!scan.take(':')) return false;
  if (name == "jobs") return scan_ending_jobs(scan, list.jobs);
  const char* const value_start = scan.at();
  if (!scan.value()) return false;
  list.last_page[name] = parse_json(std::string_view(value_start, scan.at()));
  return list.last_page.size() <= json_document_limits.fields;
}

bool scan_ending_page(std::string_view text, ending_list& list) {
  list.last_page = cli_json::object();
  json_scan scan(text);
  if (!scan.take('{')) return false;
  do {
    if (!scan_ending_member(scan, list)) return false;
  } while (scan.take(','));
  return scan.take('}') && list.last_page.contains("keep_finished");
}

ending_list read_endings(const cli_context& context) {
  constexpr std::uint64_t page_jobs_max = 100;
  const auto limit = context.number("limit", 50, 1, 10'000);
  cli_client client(context);
  client.retry(retry_policy::all);
  ending_list list;
  auto cursor = context.option("after");
  do { // an empty page is not the end
    const auto page_limit = std::min<std::uint64_t>(limit - list.jobs.size(), page_jobs_max);
    const auto target =
        with_query(context.target.path() + "/~finished",
                   {{"state", context.option("state")}, {"limit", std::to_string(page_limit)}, {"cursor", cursor}});
    const auto reply = client.send("GET", target);
    if (!scan_ending_page(reply.body, list)) throw foreign_response(reply);
    cursor = text_of(list.last_page, "next");
  } while (list.has_more() && list.jobs.size() < limit);
  return list;
}

std::vector<std::string> ending_row(const cli_json& job) {
  const auto cell = [](const std::string& text) { return text.empty() ? "-" : text; };
  return {text_of(job, "id"),
          text_of(job, "state"),
          text_of(job, "ended").substr(0, 19),
          number_of(job, "attempts"),
          cell(one_line(job_error_text(job), 40)),
          cell(printable_prefix(job.value("result_json", omitted_result_text(job)), 60))};
}

void print_ending_table(const cli_context& context, const ending_list& list) {
  std::vector<std::string> headers{"ID", "STATE", "ENDED", "ATTEMPTS", "LAST ERROR", "RESULT"};
  auto jobs = cli_json::array();
  table_rows rows;
  for (const auto& job : list.jobs) {
    jobs.push_back(parse_job_view(job));
    rows.push_back(ending_row(jobs.back()));
  }
  for (const auto& [header, member] : {std::pair{"KIND", "kind"}, std::pair{"TASK ID", "task_id"}})
    append_optional_column(context, headers, rows, jobs, header,
                           [name = member](const cli_json& job) { return printable_prefix(job.value(name, ""), 60); });
  append_optional_column(context, headers, rows, jobs, "TIME",
                         [](const cli_json& job) { return running_time_text(job, "running_ms"); });
  print_table(context, headers, rows,
              "no jobs found; the endings reach back to " + text_of(list.last_page, "kept_since"));
}

int list_finished_jobs(const cli_context& context) {
  const auto list = read_endings(context);
  if (count_in(list.last_page, "keep_finished") == 0) throw endings_not_kept(context.target);
  if (context.output == output_format::json) {
    fmt::print("[{}]\n", fmt::join(list.jobs, ",\n "));
  } else if (context.output == output_format::jsonl) {
    for (const auto& job : list.jobs) fmt::print("{}\n", job);
  } else {
    print_ending_table(context, list);
  }
  if (list.has_more() && !context.quiet)
    fmt::print(stderr, "more jobs may follow; continue with --after {}\n", text_of(list.last_page, "next"));
  return exit_done;
}

int erase_job_ending(const cli_context& context) {
  const auto& id = context.words[1];
  if (id.empty()) throw cli_failure(exit_usage, "ID is empty");
  cli_client client(context);
  confirm(context, fmt::format("This permanently erases the state, progress, last error and result of job {} in {}.",
                               one_line(id, 255), context.target.shown()));
  const auto reply = client.send("DELETE", context.target.path() + "/~jobs/" + url_segment(id), {.expected = {409}});
  if (reply.status == 409) throw failure_of(reply).followed_by(job_cancellation_advice(context.target, id));
  if (!print_json_list(context, cli_json{{"id", id}, {"erased", true}}) && !context.quiet)
    fmt::print("erased the ending of job {}\n", one_line(id, 255));
  return exit_done;
}

constexpr cli_flag finished_jobs_flags[] = {
    {"state", "STATE", "List only done, dead, deleted, expired or dropped jobs. Default: all."},
    {"limit", "N", "Maximum number of jobs, 1 to 10000. Default: 50."},
    {"after", "POSITION", "Continue where an earlier command stopped. Default: the newest job.", flag_may_be_empty},
};

} // namespace

cli_failure endings_not_kept(const named_queue& target) {
  return {exit_refused,
          "{} does not keep the endings of its jobs; check the name, or run: burrow queue settings {} "
          "keep_finished=1d",
          target.shown(), advice_argument(target.shown())};
}

void note_endings_kept_by_purge(const cli_context& context, const cli_json& stats) {
  if (context.quiet || ending_count(stats) == 0) return;
  fmt::print(stderr, "note: a purge keeps the {} of finished jobs, including results; see burrow queue erase\n",
             human_count(ending_count(stats), "ending"));
}

void note_endings_kept_by_purge(const cli_context& context, cli_client& client) {
  if (context.quiet || !client.has_spare_requests()) return;
  const auto stats = optional_reads(client).get("the queue's counters", context.target.path() + "/~stats", "visible");
  note_endings_kept_by_purge(context, stats.value);
}

std::string job_cancellation_advice(const named_queue& target, const std::string& id) {
  return fmt::format("to cancel a job, run: burrow queue purge {} --id {}", advice_argument(target.shown()),
                     advice_argument(one_line(id, 255)));
}

std::vector<cli_command> ending_commands() {
  return {
      {"queue finished", "burrow queue finished ACCOUNT/QUEUE [--state STATE] [--limit N] [--after POSITION]",
       "List finished jobs with their errors, results, kinds and running times, newest first. The queue needs "
       "keep_finished. With --no-headers, the columns KIND, TASK ID and TIME are omitted.",
       "  burrow queue finished demo/exports --state dead\n", finished_jobs_flags, arg::list(arg::queue),
       list_finished_jobs},
      {"queue erase", "burrow queue erase ACCOUNT/QUEUE ID [--yes]",
       "Erase a finished job's ending and result. This needs the role owner. Dead letters and backups keep their "
       "copies.",
       "  burrow queue erase demo/exports report-17\n", no_flags, arg::list(arg::queue, arg::text("ID")),
       erase_job_ending},
  };
}

} // namespace burrow
