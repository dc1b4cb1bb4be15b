// `burrow queue redrive, tasks, cancel`: messages of one queue on to another, or back to where they came from. The node
// does it by itself; the command only starts it, looks and, if asked to, waits.
#include "actors/gateway/api/references.hpp"
#include "actors/text/uuid.hpp"
#include "node/base/output.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/queue/endings.hpp"
#include "node/cli/commands/queue/search.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/optional_reads.hpp"
#include "node/cli/names/names.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <thread>

namespace burrow {
namespace {

constexpr auto task_poll = std::chrono::milliseconds{200};

std::uint64_t count_of(const cli_json& task, const char* name) { return task.value(name, std::uint64_t{0}); }

std::string summary(const cli_json& task) {
  return fmt::format("{} moved, {} skipped, {} failed", human_count(count_of(task, "moved")),
                     human_count(count_of(task, "skipped")), human_count(count_of(task, "failed")));
}

void draw_bar(const cli_json& task) {
  const auto handled = count_of(task, "moved") + count_of(task, "skipped");
  const auto all = handled + count_of(task, "remaining");
  const auto full = static_cast<std::size_t>(all == 0 ? 24 : handled * 24 / all);
  print_unescaped(stderr, "\r");
  fmt::print(stderr, "[{}{}] {}, {} left   ", std::string(full, '#'), std::string(24 - full, '-'), summary(task),
             human_count(count_of(task, "remaining")));
  std::fflush(stderr);
}

/// Looks until the task has ended. It goes on without us: whoever interrupts the command only stops to look.
cli_json await(const cli_context& context, cli_client& client, const std::string& target, cli_json task) {
  const bool draws = !context.quiet && ::isatty(STDERR_FILENO) != 0;
  client.retry(retry_policy::reads);
  while (task.value("state", "") == "running") {
    if (draws) draw_bar(task);
    std::this_thread::sleep_for(task_poll);
    try {
      task = client.get(target, "state");
    } catch (const cli_failure&) {
      if (draws) fmt::print(stderr, "\n");
      throw;
    }
  }
  if (draws) {
    draw_bar(task);
    fmt::print(stderr, "\n");
  }
  return task;
}

cli_json request_of(const cli_context& context) {
  cli_json out = cli_json::object();
  if (context.has("to")) out["to"] = context.option("to");
  for (const auto& [name, value] : context.options)
    if (name == "id") out["ids"].push_back(value);
  constexpr std::uint64_t most = 999'999'999'999'999'999;
  if (context.has("limit")) out["limit"] = context.number("limit", 0, 0, most);
  if (context.has("rate")) out["max_per_second"] = context.number("rate", 100, 1, 1'000'000, "messages per second");
  for (const char* name : {"from", "reason"})
    if (context.has(name)) out[name] = context.option(name);
  if (context.has("dry-run")) out["dry_run"] = true;
  return out;
}

/// Prints the command that gets past each fifo group that the forecast names.
void explain_blocked_groups(const cli_context& context, const cli_json& forecast) {
  const auto destination = context.has("to") ? " --to " + advice_argument(context.option("to")) : "";
  for (const auto& blocked : forecast.value("blocked_groups", cli_json::array()))
    fmt::print(stderr,
               "warning: the fifo group {0} has earlier messages that were not selected, and no message may overtake "
               "them. Delete them first, or move them too: burrow queue redrive {1} --group={0} --limit {2}{3}\n",
               advice_argument(text_of(blocked, "group")), advice_argument(context.target.shown()),
               count_in(blocked, "messages"), destination);
}

/// A task only counts what it skips. A dry run of the same request finds out whether fifo groups were the cause.
void explain_skipped(const cli_context& context, cli_client& client, cli_json request) {
  request["dry_run"] = true;
  try {
    const auto reply = client.send("POST", context.target.path() + "/~redrive", {.json = request});
    explain_blocked_groups(context, json_of(reply, "skipped"));
  } catch (const cli_failure& failure) {
    fmt::print(stderr, "warning: cannot find out whether messages are blocked: {}\n", failure.what());
  }
}

int report_forecast(const cli_context& context, const cli_json& forecast) {
  const auto failures = count_of(forecast, "failed");
  if (!print_json_list(context, forecast))
    fmt::print("{}{} would move, {} would stay{}\n", forecast.value("exact", true) ? "" : "at least ",
               human_count(count_of(forecast, "messages")), human_count(count_of(forecast, "skipped")),
               failures > 0 ? fmt::format(", {} would fail", human_count(failures)) : "");
  explain_blocked_groups(context, forecast);
  if (failures > 0) note_task_ids(context, "redrive");
  if (!context.quiet && !has_search(context) && !context.has("id"))
    fmt::print(stderr, "note: the redrive will include new arrivals up to its start\n");
  if (forecast.contains("error")) throw cli_failure(exit_failed, one_line(forecast.value("error", ""), 500));
  return exit_done;
}

/// The exit code for a task in this state. Failures and skipped messages are explained on stderr.
int report_outcome(const cli_json& task, bool has_waited) {
  const auto state = task.value("state", "");
  if (task.contains("error")) throw cli_failure(exit_failed, one_line(task.value("error", ""), 500));
  if (state == "cancelled" || state == "failed") return exit_failed;
  const auto skipped = count_of(task, "skipped"), missing = count_of(task, "failed");
  if (state != "done") return exit_done;
  if (skipped > 0)
    fmt::print(stderr,
               "warning: {} skipped and still in the queue. A message is skipped while it is hidden, its id is in use "
               "at the destination, or an earlier message of its fifo group stays. One that has no source queue needs "
               "--to.\n",
               human_count(skipped));
  if (missing > 0)
    fmt::print(stderr, "warning: {} of the ids did not exist in the queue, or now belong to other messages\n",
               human_count(missing));
  return has_waited && skipped > 0 ? exit_warnings : exit_done;
}

/// The origin of a subscription's dead letters is its delivery queue, so `--from SOURCE` does not select them.
void warn_of_subscriptions(const cli_context& context, cli_client& client) {
  const auto source = context.option("from");
  if (source.empty() || context.quiet) return;
  const auto target = named_queue{context.target.account, source}.path() + "/~subscriptions";
  const auto list = optional_reads(client).get("the subscriptions of --from", target, json_array);
  for (const auto& one : list.value)
    if (text_of(one, "dead_letter") == context.target.name)
      fmt::print(stderr, "note: this leaves out the dead letters of subscription {}; for those use --from {}\n",
                 one_line(text_of(one, "id"), 40), one_line(text_of(one, "delivery_queue"), 300));
}

/// Adds the counts of a task or a forecast to `total`, which takes over its state and error.
void add_redrive_counts(cli_json& total, const cli_json& part) {
  for (const char* name : {"messages", "moved", "skipped", "failed"})
    if (total.contains(name)) total[name] = count_of(total, name) + count_of(part, name);
  for (const char* name : {"state", "error"})
    if (part.contains(name)) total[name] = part.at(name);
}

cli_json request_for_page(cli_json request, const cli_json& page) {
  for (const char* list : {"ids", "stamps"})
    if (page.contains(list)) request[list] = page.at(list);
  return request;
}

/// Runs a task for each page of the selection, one after the other.
int redrive_selected(const cli_context& context) {
  if (context.has("idempotency-key"))
    throw cli_failure(exit_usage, "--idempotency-key cannot be combined with a search, such as --text or --kind");
  const auto path = context.target.path();
  auto body = request_of(context);
  cli_client client(context);
  warn_of_subscriptions(context, client);
  const auto selected = select_messages(context, client, count_of(body, "limit"));
  for (const char* applied : {"from", "reason", "limit"}) body.erase(applied);
  const auto send_page = [&](const cli_json& page) {
    return json_of(client.send("POST", path + "/~redrive", {.json = request_for_page(body, page)}), "skipped");
  };
  if (context.has("dry-run")) {
    cli_json forecast{{"messages", 0U}, {"skipped", 0U}, {"failed", 0U}, {"exact", true}};
    // A page does not know that the earlier pages clear the way in its fifo groups.
    for (const auto& page : selected.pages) {
      const auto part = send_page(page);
      add_redrive_counts(forecast, part);
      if (&page == &selected.pages.front() && part.contains("blocked_groups"))
        forecast["blocked_groups"] = part.at("blocked_groups");
    }
    if (selected.pages.size() > 1 && count_of(forecast, "skipped") > 0) forecast["exact"] = false;
    report_forecast(context, selected.with_unreadable(std::move(forecast)));
    return selected.exit_code();
  }
  if (selected.count > 0) confirm(context, "They will be redriven.");
  cli_json total{{"state", "done"}, {"moved", 0U}, {"skipped", 0U}, {"failed", 0U}};
  try {
    for (const auto& page : selected.pages) {
      const bool is_explained = count_of(total, "skipped") > 0;
      const auto task = send_page(page);
      add_redrive_counts(total, await(context, client, path + "/~tasks/" + url_segment(text_of(task, "task")), task));
      if (text_of(total, "state") != "done") break;
      if (!is_explained && count_of(total, "skipped") > 0)
        explain_skipped(context, client, request_for_page(body, page));
    }
  } catch (const cli_failure& failure) {
    throw failure.followed_by(fmt::format("at least {}; repeat the command for the rest", summary(total)));
  }
  if (!print_json_list(context, selected.with_unreadable(total)))
    fmt::print("{}: {}\n", text_of(total, "state"), summary(total));
  const int outcome = report_outcome(total, true);
  return outcome == exit_done ? selected.exit_code() : outcome;
}

/// Counts only if an id may be Celery's. Call it before the task starts, because the ids that it moves are missing too.
std::uint64_t count_missing_ids(const cli_context& context, cli_client& client, cli_json request) {
  const auto is_uuid = [](const auto& option) { return option.first == "id" && parse_message_uuid(option.second); };
  if (context.quiet || context.has("dry-run") || std::ranges::none_of(context.options, is_uuid)) return 0;
  request["dry_run"] = true;
  const auto reply = client.send("POST", context.target.path() + "/~redrive", {.json = request});
  return count_of(json_of(reply, "skipped"), "failed");
}

int redrive(const cli_context& context) {
  if (has_search(context)) return redrive_selected(context);
  const auto path = context.target.path();
  const auto body = request_of(context);
  cli_client client(context);
  warn_of_subscriptions(context, client);
  http_client::fields fields;
  if (const auto key = context.option("idempotency-key"); !key.empty()) fields.emplace_back("Idempotency-Key", key);
  // The retry of a request with a key would miss the ids that the first one has moved.
  const auto missing = fields.empty() ? count_missing_ids(context, client, body) : 0;
  const auto begun = client.send("POST", path + "/~redrive", {.json = body, .headers = fields, .expected = {400}});
  if (begun.status == 400) {
    if (missing == 0) throw failure_of(begun);
    note_task_ids(context, "redrive");
    if (missing < body.at("ids").size()) throw failure_of(begun);
    throw cli_failure(exit_usage, "{} has no message with these ids", context.target.shown());
  }
  auto task = json_of(begun, context.has("dry-run") ? "messages" : "state");
  if (context.has("dry-run")) return report_forecast(context, task);
  const auto id = task.value("task", "");
  if (context.has("wait")) task = await(context, client, path + "/~tasks/" + url_segment(id), std::move(task));
  const auto state = task.value("state", "");
  if (!print_json_list(context, task)) {
    if (context.has("wait"))
      fmt::print("{}: {}\n", state, summary(task));
    else
      fmt::print("{}\n", id);
  }
  if (!context.has("wait") && !context.quiet && context.output == output_format::table)
    fmt::print(stderr, "{} remaining; watch with: burrow queue tasks {}\n", human_count(count_of(task, "remaining")),
               one_line(context.words[0], 60));
  // Without --wait, this is the only chance to say that a chosen message will stay.
  if (count_of(task, "skipped") > 0 || (state == "running" && context.has("id")))
    explain_skipped(context, client, body);
  const int outcome = report_outcome(task, context.has("wait"));
  if (missing > 0 || count_of(task, "failed") > 0) note_task_ids(context, "redrive");
  return outcome;
}

int tasks(const cli_context& context) {
  const auto path = context.target.path();
  cli_client client(context);
  const auto all = client.get(path + "/~tasks", json_array);
  if (print_json_list(context, all)) return exit_done;
  std::vector<std::vector<std::string>> rows;
  for (const auto& task : all) {
    const auto text = [&](const char* name) {
      const auto& value = task.contains(name) ? task.at(name) : cli_json();
      return value.is_string() ? one_line(value.get<std::string>(), 24) : std::string{"-"};
    };
    const auto count = [&](const char* name) { return human_count(count_of(task, name)); };
    rows.push_back({text("task"), text("state"), count("moved"), count("skipped"), count("failed"), count("remaining"),
                    text("started"), text("finished")});
  }
  if (rows.empty() && !context.quiet) fmt::print(stderr, "no tasks\n");
  const std::vector<std::string> heads = {"TASK",   "STATE",     "MOVED",   "SKIPPED",
                                          "FAILED", "REMAINING", "STARTED", "FINISHED"};
  if (!rows.empty()) fmt::print("{}", table_text(heads, rows, context.heads));
  for (const auto& task : all)
    if (task.contains("error"))
      fmt::print(stderr, "{}: {}\n", one_line(task.value("task", ""), 24), one_line(task.value("error", ""), 500));
  return exit_done;
}

int cancel_task(const cli_context& context) {
  const auto path = context.target.path();
  cli_client client(context);
  const auto reply = client.send("DELETE", path + "/~tasks/" + url_segment(context.words[1]), {.expected = {404}});
  if (reply.status == 404)
    throw failure_of(reply).followed_by("this command cancels a redrive; " +
                                        job_cancellation_advice(context.target, context.words[1]));
  const auto task = json_of(reply, "state");
  if (!print_json_list(context, task)) fmt::print("{}: {}\n", task.value("state", ""), summary(task));
  return exit_done;
}

constexpr cli_flag redrive_flags[] = {
    {"to", "QUEUE", "Destination queue. Default: the queue that each message was dead-lettered from."},
    {"from", "QUEUE", "Move only dead letters from this queue. Default: any source."},
    {"reason", "REASON",
     "Move only dead letters with this reason: max_claims, expired, rejected, max_backlog or queue_missing. "
     "Default: any reason."},
    search_text_flag,
    error_group_flag,
    {"group", "NAME", "Move only messages of this message group. Default: all."},
    search_kind_flag,
    search_meta_flag,
    search_where_flag,
    {"limit", "N", "Maximum number of messages to move. Default: 0, which means no limit."},
    {"rate", "N", "Maximum messages per second. Default: 100."},
    {"id", "ID", "Move only this message. Repeat for several. Default: all messages.", flag_repeats},
    {"dry-run", "", "Count the messages without moving them. Exits with 1 if the redrive would fail."},
    {"wait", "", "Show progress until the task ends. Exits with 8 if messages were skipped."},
    {"idempotency-key", "K", "A retry with the same key does not start a second task. Default: none."},
};

} // namespace

std::vector<cli_command> redrive_commands() {
  return {
      {"queue redrive",
       "burrow queue redrive ACCOUNT/QUEUE [--to QUEUE] [--from QUEUE] [--reason REASON]\n"
       "       [--text TEXT] [--error-group GROUP] [--group NAME] [--yes]\n"
       "       [--kind KIND] [--meta NAME=VALUE]... [--where PATH=VALUE]...\n"
       "       [--limit N] [--rate N] [--id ID ...] [--dry-run] [--wait] [--idempotency-key K]",
       "Move messages to another queue, or return dead letters to their source. The command starts a task and prints "
       "its id. With --text, --error-group, --group, --kind, --meta or --where, it shows the matches, asks for "
       "confirmation, and waits.",
       "  burrow queue redrive demo/jobs-dead --wait\n  burrow queue redrive demo/jobs-dead --to jobs-2 --limit 1000 "
       "--rate 50\n  burrow queue redrive demo/jobs-dead --from jobs --reason max_claims --dry-run\n",
       redrive_flags, arg::list(arg::queue), redrive},
      {"queue tasks", "burrow queue tasks ACCOUNT/QUEUE", "List the last 50 redrives of a queue, newest first.",
       "  burrow queue tasks demo/jobs-dead\n  burrow queue tasks demo/jobs-dead --output json\n", no_flags,
       arg::list(arg::queue), tasks},
      {"queue cancel", "burrow queue cancel ACCOUNT/QUEUE TASK",
       "Cancel a redrive. Messages that it has already moved are not moved back. To cancel a job, use queue purge "
       "--id.",
       "  burrow queue cancel demo/jobs-dead t-7f3\n", no_flags, arg::list(arg::queue, arg::text("TASK")), cancel_task},
  };
}

} // namespace burrow
