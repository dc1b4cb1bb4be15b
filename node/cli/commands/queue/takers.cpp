// `burrow queue takers`: which worker holds which job, and for how long.
#include "actors/gateway/api/references.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/names/names.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace burrow {
namespace {

std::string taker_cell(const cli_json& from, const char* key) { return one_line(text_of(from, key), 40); }
std::string taker_time_cell(const cli_json& from, const char* key) { return text_of(from, key).substr(0, 19); }

std::string seconds_cell(const cli_json& from, const char* key) {
  return from.at(key).is_null() ? "-" : human_time(from.at(key).get<double>());
}

std::string worker_cell(const cli_json& worker) {
  if (worker.at("name").is_string()) return one_line(text_of(worker, "name"), 80);
  if (worker.at("who").is_null() && worker.at("client").is_null()) return "(unknown)";
  if (worker.at("who").is_null() || worker.at("client").is_null())
    return fmt::format("({})", taker_cell(worker, worker.at("who").is_null() ? "client" : "who"));
  return fmt::format("({} from {})", taker_cell(worker, "who"), taker_cell(worker, "client"));
}

void add_worker_rows(table_rows& rows, const cli_json& worker, bool has_all_claims) {
  const auto add = [&](std::initializer_list<std::string> job_cells) {
    rows.push_back({worker_cell(worker), seconds_cell(worker, "heard_s")});
    rows.back().insert(rows.back().end(), job_cells);
  };
  const auto& jobs = worker.at("jobs");
  for (const auto& job : jobs)
    add({seconds_cell(job, "claimed_s"), seconds_cell(job, "running_s"), one_line(text_of(job, "queue"), 60),
         printable_prefix(job.value("kind", "-"), 60), printable_prefix(job.value("task_id", text_of(job, "id")), 60)});
  if (jobs.empty()) add({"-", "-", "-", "-", has_all_claims ? "(no claims)" : "(none found)"});
  if (const auto others = count_in(worker, "claimed") - jobs.size(); others > 0)
    add({"-", "-", "-", "-", fmt::format("({}{} more)", has_all_claims ? "" : "at least ", human_count(others))});
}

void print_workers(const cli_context& context, const cli_json& page) {
  const auto& workers = page.at("workers");
  table_rows rows;
  const bool has_all_claims = count_in(page, "found") >= count_in(page, "claimed");
  for (const auto& worker : workers) add_worker_rows(rows, worker, has_all_claims);
  print_table(context, {"WORKER", "HEARD", "CLAIMED", "RUNNING", "QUEUE", "KIND", "JOB"}, rows,
              "no worker was found in the account " + one_line(context.target.account, 255));
  if (context.quiet) return;
  const bool knows_all = page.value("workers_complete", true);
  if (const auto total = count_in(page, "workers_total"); total > workers.size() || (!knows_all && total > 0))
    fmt::print(stderr, "showing {} of {}{}\n", human_count(workers.size()), knows_all ? "" : "at least ",
               human_count(total, "worker"));
  const auto has_no_running_job = [](const cli_json& worker) { return count_in(worker, "running") == 0; };
  if (std::any_of(workers.begin(), workers.end(), has_no_running_job))
    fmt::print(stderr, "note: a job is RUNNING once its worker has reported that, within 30 s. Celery removes a task "
                       "as it starts, unless task_acks_late is set\n");
}

void print_takers_and_claims(const cli_context& context, const cli_json& page) {
  table_rows rows;
  for (const auto& taker : page.at("takers"))
    rows.push_back({taker_cell(taker, "who"), taker_cell(taker, "client"), human_count(count_in(taker, "messages")),
                    taker_time_cell(taker, "since"), taker_time_cell(taker, "last")});
  if (!rows.empty())
    fmt::print("{}\n", table_text({"WORKER", "FROM", "MESSAGES", "SINCE", "LAST"}, rows, context.heads));
  rows.clear();
  for (const auto& claim : page.at("claims"))
    rows.push_back({human_count(count_in(claim, "messages")), taker_time_cell(claim, "first_ends"),
                    taker_time_cell(claim, "last_ends"), taker_cell(claim, "who"), taker_cell(claim, "client")});
  if (!rows.empty()) fmt::print("{}", table_text({"CLAIMED", "ENDS", "LAST ENDS", "BY", "FROM"}, rows, context.heads));
  const auto total = count_in(page, "total");
  if (!context.quiet && total + count_in(page, "claimed") == 0) fmt::print(stderr, "no messages are claimed\n");
  if (!context.quiet && total > rows.size())
    fmt::print(stderr, "showing the {} of {} claims that expire first\n", rows.size(), human_count(total));
  if (!context.quiet && !page.value("workers_complete", true))
    fmt::print(stderr, "note: there may be more workers than these\n");
}

void warn_of_missed_claims(const cli_context& context, const cli_json& page) {
  const auto found = count_in(page, "found"), claimed = count_in(page, "claimed");
  if (found >= claimed) return;
  const auto target = context.target.name.empty() ? "QUEUE" : advice_argument(context.target.shown());
  fmt::print(stderr, "warning: found {} of {}; to list all, run: burrow queue messages {} --state claimed\n",
             human_count(found), human_count(claimed, "claimed job"), target);
}

cli_json read_takers(const cli_context& context, cli_client& client) {
  const auto target =
      with_query("/admin/v1/takers", {{"account", context.target.account}, {"queue", context.target.name}});
  return client.get(target, "takers");
}

int show_takers(const cli_context& context) {
  cli_client client(context);
  const auto page = read_takers(context, client);
  if (print_json_list(context, page)) return exit_done;
  const auto workers = page.value("workers", cli_json::array());
  const bool has_names =
      std::any_of(workers.begin(), workers.end(), [](const cli_json& one) { return one.at("name").is_string(); });
  // Scripts read the two tables of a queue, which also say more about workers without names.
  if (context.target.name.empty() || (has_names && context.heads))
    print_workers(context, page);
  else
    print_takers_and_claims(context, page);
  warn_of_missed_claims(context, page);
  optional_reads reads(client);
  if (workers.empty() && page.at("takers").empty() && client.has_spare_requests()) {
    if (context.target.name.empty())
      note_unknown_account(context, reads);
    else
      note_unknown_queue(context, reads);
  }
  if (!context.quiet && page.value("names_hidden", false))
    fmt::print(stderr, "note: the names of workers are hidden by dashboard.bodies\n");
  return exit_done;
}

} // namespace

std::vector<cli_command> taker_commands() {
  return {
      {"queue takers", "burrow queue takers ACCOUNT[/QUEUE]",
       "Show the workers of a queue or an account, with the jobs that they hold. The longest-running job is first. "
       "HEARD is the time since the worker's last request. For a queue whose workers have no names, and with "
       "--no-headers, it shows their keys and addresses, and their claims with expiry times.",
       "  burrow queue takers demo/jobs\n  burrow queue takers demo\n  burrow queue takers demo/jobs --output json\n",
       no_flags, arg::list(arg::queue_or_account), show_takers}};
}

} // namespace burrow
