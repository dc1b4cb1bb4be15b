// What an operator asks about one queue and its messages, and changes nothing by it: `burrow queue messages`, `queue
// why`, `queue history`.
#include "actors/gateway/api/references.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/timestamp.hpp"
#include "cluster/base/time_format.hpp"
#include "node/admin/messages/job_kind.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/queue/kinds.hpp"
#include "node/cli/commands/queue/parts.hpp"
#include "node/cli/commands/queue/search.hpp"
#include "node/cli/output/job_output.hpp"

#include <fmt/format.h>

#include <chrono>
#include <ctime>
#include <sstream>

namespace burrow {
namespace {

constexpr std::size_t history_lines_max = 30;

/// `2026-01-31T12:00:00Z` in seconds since 1970.
std::time_t time_in(const cli_json& from, const char* key) {
  return parse_timestamp(text_of(from, key)).value_or(no_instant).ms / 1000;
}
std::string clock_text(const cli_json& from, const char* key) { return text_of(from, key).substr(0, 19); }

/// A view of /admin/v1 for the command's queue, if it has one.
std::string view_target(const cli_context& context, const std::string& view, http_client::fields parameters = {}) {
  parameters.insert(parameters.begin(), {{"account", context.target.account}, {"queue", context.target.name}});
  return with_query("/admin/v1/" + view, parameters);
}

void print_message_table(const cli_context& context, const cli_json& list) {
  const auto now = std::time(nullptr);
  const bool has_progress =
      std::any_of(list.begin(), list.end(), [](const cli_json& m) { return m.contains("progress_json"); });
  std::vector<std::string> heads{"ID", "STATE", "AGE", "CLAIMS", "TYPE", "SIZE", "BODY"};
  if (has_progress) heads.emplace_back("PROGRESS");
  std::vector<std::vector<std::string>> rows;
  for (const auto& m : list) {
    rows.push_back({one_line(text_of(m, "id"), 32), text_of(m, "state"),
                    human_time(static_cast<double>(std::max<std::time_t>(0, now - time_in(m, "created")))),
                    human_count(count_in(m, "claims")), one_line(text_of(m, "type"), 26),
                    human_size(count_in(m, "size")), printable_prefix(text_of(m, "preview"), 30)});
    if (has_progress) rows.back().push_back(printable_prefix(text_of(m, "progress_json"), 40));
  }
  const auto append_text = [&](const char* header, const char* member, std::size_t columns) {
    append_optional_column(context, heads, rows, list, header,
                           [=](const cli_json& one) { return printable_prefix(one.value(member, ""), columns); });
  };
  append_text("KIND", "kind", 60);
  append_text("TASK", "task", 60);
  append_optional_column(context, heads, rows, list, "DUE", [](const cli_json& one) {
    return text_of(one, "state") == "delayed" && !job_waits_for_parts(one) ? clock_text(one, "until") : "";
  });
  append_optional_column(context, heads, rows, list, "PARTS", job_parts_text);
  append_text("ARGUMENTS", "arguments", 60);
  append_text("RELEASED BECAUSE", "release_reason", 80);
  append_text("WORKER", "worker", 64);
  if (!rows.empty()) fmt::print("{}", table_text(heads, rows, context.heads));
}

int messages(const cli_context& context) {
  const auto limit = context.number("limit", 50, 1, 200);
  cli_client client(context);
  message_search search(context, client, "messages",
                        {{"state", context.option("state")},
                         {"id", context.option("id")},
                         {"from", context.option("from")},
                         {"order", context.has("newest") ? "newest" : ""}});
  auto list = cli_json::array();
  cli_json page;
  while (!search.at_end() && list.size() < limit) {
    page = search.next_page({{"limit", std::to_string(limit - list.size())}});
    for (const auto& message : page.at("messages")) list.push_back(message);
  }
  search.finish();
  const bool is_json = print_json_list(context, list);
  if (!is_json) print_message_table(context, list);
  if (context.quiet) return exit_done;
  if (!list.empty()) note_hidden_kinds(context, page);
  if (has_search(context))
    fmt::print(stderr, "searched {} of {}, and found {}\n", human_count(search.examined()),
               human_count(search.total(), "message"), human_count(list.size()));
  else if (list.empty() && !is_json)
    fmt::print(stderr, "no messages\n");
  if (!search.at_end()) fmt::print(stderr, "more messages follow; continue with --after {}\n", search.position());
  if (list.empty()) search.explain_no_match(context);
  if (list.empty() && search.total() > 0) note_task_ids(context, "messages");
  return exit_done;
}

std::string reason_text(const cli_json& r, const cli_json& page) {
  const auto reason = text_of(r, "reason"), until = text_of(r, "until").substr(0, 19),
             count = human_count(count_in(r, "count"));
  if (reason == "claimed")
    return fmt::format("a worker has claimed it until {}; it was taken {}", until,
                       human_count(count_in(r, "count"), "time"));
  if (reason == "delayed") return fmt::format("it is delayed until {}", until);
  if (reason == "parts") return "it waits for its parts, and runs again when all have ended";
  if (reason == "group_parts")
    return fmt::format("it waits for {} of its group, which waits for its parts", text_of(r, "message"));
  if (reason == "backoff")
    return fmt::format("it is in back-off until {}, after {}", until, human_count(count_in(r, "count"), "attempt"));
  if (reason == "rate")
    return fmt::format("the queue's rate of {} per {} s is used up; the next message is due at {}", count,
                       count_in(r, "period"), until);
  if (reason == "group_held")
    return fmt::format("its group is held until {}, because a job was released with a delay", until);
  if (reason == "group_rate")
    return fmt::format("its group is limited until {}, by the group_rate of {} per {} s", until, count,
                       count_in(r, "period"));
  if (reason == "expires_first") return fmt::format("it will expire at {}, before it is due", until);
  if (reason == "taking_paused")
    return "taking is paused; resume it with: burrow queue settings QUEUE paused.take=false";
  if (reason == "claimed_max")
    return fmt::format("workers hold {}, which is the queue's limit (max_claimed)",
                       human_count(count_in(r, "count"), "message"));
  if (reason == "nobody_takes") return "no worker has taken from this queue in the last minute";
  if (reason == "group_claimed" || reason == "group_delayed")
    return fmt::format("it waits for {} of its group, which is {} until {}", text_of(r, "message"),
                       reason.substr(reason.find('_') + 1), until);
  if (reason == "group_turns")
    return fmt::format("its group takes turns with {}", human_count(count_in(r, "count"), "other"));
  return fmt::format("{}{} {} ahead of it; workers take {:.1f} per second",
                     page.value("exact", true) ? "" : "at least ", count, count == "1" ? "message is" : "messages are",
                     page.value("taken_per_second", 0.0));
}

void print_notes(const cli_json& page) {
  for (const auto& note : page.value("notes", cli_json::array())) fmt::print("{}\n", note.get<std::string>());
}

void print_location(const cli_context& context, const cli_json& page) {
  if (!page.contains("queue")) return;
  const auto location_of = [&](const cli_json& copy) {
    return fmt::format("{}, with the id {}", named_queue{context.target.account, text_of(copy, "queue")}.shown(),
                       one_line(text_of(copy, "id"), 255));
  };
  if (const auto& origin = page.at("dead_letter"); origin.is_object()) {
    const named_queue holder{context.target.account, text_of(page, "queue")};
    fmt::print("it is a dead letter in {}\nit left {} at {} ({}){}\n", location_of(page),
               one_line(text_of(origin, "queue"), 255), clock_text(origin, "at"), text_of(origin, "reason"),
               page.contains("dead_because") ? ", because " + text_of(page, "dead_because") : "");
    fmt::print("to return it, run: burrow queue redrive {} --id={}\n", advice_argument(holder.shown()),
               advice_argument(text_of(page, "id")));
  } else if (text_of(page, "queue") != context.target.name || text_of(page, "id") != context.words[1]) {
    fmt::print("it is in {}\n", location_of(page));
  }
  for (const auto& copy : page.at("copies"))
    fmt::print("another copy is {} in {}\n", text_of(copy, "state"), location_of(copy));
}

/// The exit code says that the message is gone, as it does for a queue that keeps no endings.
int print_ending(const cli_context& context, const http_reply& reply) {
  const auto problem = parse_json(reply.body);
  if (!problem.contains("ending")) throw failure_of(reply);
  if (!print_json_list(context, cli_json{{"ending", problem.at("ending")}})) print_job(problem.at("ending"));
  return exit_not_found;
}

/// The id of the message in `holder` that has the sought task, after a search of the whole queue.
std::optional<std::string> search_for_task(const cli_context& context, cli_client& client, const std::string& holder) {
  cli_context search_context = context;
  search_context.target.name = holder;
  search_context.options = {{"meta", fmt::format("{}={}", task_id_meta, context.words[1])}};
  message_search search(search_context, client, "messages",
                        {{"from", holder == context.target.name ? "" : context.target.name}, {"limit", "1"}});
  while (!search.at_end()) {
    const auto page = search.next_page();
    for (const auto& message : page.at("messages"))
      if (message.contains("kind")) return text_of(message, "id"); // as each of Celery's does
  }
  return std::nullopt;
}

/// A node compares Celery's id only with the newest messages, so this continues where it has given up.
http_reply request_why(const cli_context& context) {
  cli_client client(context);
  const auto request = [&](const std::string& holder, const std::string& id) {
    const auto target =
        with_query("/admin/v1/why", {{"account", context.target.account}, {"queue", holder}, {"id", id}});
    return client.send("GET", target, {.expected = {404}});
  };
  auto reply = request(context.target.name, context.words[1]);
  const auto problem = reply.status == 404 ? parse_json(reply.body) : cli_json();
  if (!problem.contains("partial")) return reply;
  for (const auto& holder : problem.at("partial"))
    if (const auto id = search_for_task(context, client, holder)) return request(holder, *id);
  if (problem.contains("ending")) return reply;
  throw failure_of(reply).followed_by("all messages were compared with it as the id of a Celery task");
}

void print_job_facts(const cli_json& page) {
  if (page.contains("kind")) fmt::print("kind: {}\n", printable_prefix(text_of(page, "kind"), kind_bytes_max));
  if (page.contains("worker"))
    fmt::print("worker: {}{}\n", one_line(text_of(page, "worker"), 80),
               page.contains("running_s") ? ", running for " + human_time(page.at("running_s").get<double>()) : "");
  if (page.contains("failed_attempt"))
    fmt::print("Celery has sent it again, after attempt {} failed\n", count_in(page, "failed_attempt"));
  if (page.contains("release_reason"))
    fmt::print("a worker released it: {}\n", one_line(text_of(page, "release_reason"), 256));
  if (page.contains("part")) fmt::print("it is part {} of another job\n", count_in(page, "part"));
  if (page.contains("parts"))
    fmt::print("{}; they are jobs of {}\n", job_parts_text(page), text_of(page.at("parts"), "queue"));
  if (page.contains("progress_json")) fmt::print("progress: {}\n", text_of(page, "progress_json"));
  if (page.contains("last_error")) {
    const auto& failure = page.at("last_error");
    fmt::print("last error, at {}: {}\n", clock_text(failure, "at"), one_line(text_of(failure, "text"), 1024));
  }
  std::istringstream frames(page.value("stack", ""));
  for (std::string frame; std::getline(frames, frame);) fmt::print("  {}\n", one_line(frame, 1024));
}

int why(const cli_context& context) {
  const auto reply = request_why(context);
  if (reply.status == 404) return print_ending(context, reply);
  const auto page = json_of(reply, "reasons");
  if (print_json_list(context, page)) return exit_done;
  if (page.contains("ending")) {
    print_job(page.at("ending"));
    fmt::print("\n");
    if (text_of(page.at("ending"), "state") != "dead") fmt::print("another message had this id:\n");
  }
  print_location(context, page);
  // A dead letter waits for a redrive, so its place in line matters only if its queue has workers.
  const bool is_parked = page.value("dead_letter", cli_json()).is_object() && page.value("taken_per_second", 0.0) <= 0;
  for (const auto& reason : page.at("reasons")) {
    const auto name = text_of(reason, "reason");
    if (is_parked && (name == "nobody_takes" || name == "others_first" || name == "group_turns")) continue;
    const auto group = reason.contains("group") ? "; the group is " + one_line(text_of(reason, "group"), 255) : "";
    fmt::print("{}{}\n", reason_text(reason, page), group);
  }
  if (!is_parked && page.at("reasons").empty()) fmt::print("nothing blocks it: the next worker will receive it\n");
  print_job_facts(page);
  if (page.contains("has_parts"))
    print_part_advice({context.target.account, text_of(page, "queue")}, text_of(page, "id"), page);
  print_notes(page);
  return exit_done;
}

int history(const cli_context& context) {
  const auto span = context.seconds("span", 900, 60, 86'400);
  const auto page =
      cli_client(context).get(view_target(context, "history", {{"span", std::to_string(span)}}), "series");
  if (print_json_list(context, page)) return exit_done;
  const auto& series = page.at("series");
  const auto count = series.at("visible").size();
  const auto each = std::max<std::size_t>(1, (count + history_lines_max - 1) / history_lines_max);
  const auto begin = time_in(page, "from"), step = static_cast<std::time_t>(count_in(page, "step"));
  std::vector<std::vector<std::string>> rows;
  for (std::size_t i = (count + each - 1) % each; i < count; i += each) {
    if (rows.empty() && i + each < count && series.at("visible").at(i).is_null()) continue; // before the first sample
    const auto at = begin + static_cast<std::time_t>(i) * step;
    const auto time = format_time(instant{at * 1000}, time_format::without_zone);
    std::vector<std::string> row{time.substr(time.find('T') + 1)};
    for (const char* key : {"visible", "claimed", "insert", "claim", "dead", "oldest"}) {
      const auto& point = series.at(key).at(i);
      const std::string_view name = key;
      const double value = point.is_null() ? 0 : point.get<double>();
      row.push_back(point.is_null()                          ? "-"
                    : name == "oldest"                       ? human_time(value)
                    : name == "visible" || name == "claimed" ? human_count(static_cast<std::uint64_t>(value))
                                                             : fmt::format("{:.1f}/s", value));
    }
    const auto& discarded = series.at("discarded").at(i);
    row.push_back(discarded.is_null() ? "-" : human_count(static_cast<std::uint64_t>(discarded.get<double>())));
    rows.push_back(std::move(row));
  }
  fmt::print("{}", table_text({"UTC", "VISIBLE", "CLAIMED", "IN", "TAKEN", "DEAD", "OLDEST", "DISCARDED"}, rows,
                              context.heads));
  if (!context.quiet) print_notes(page);
  return exit_done;
}

constexpr cli_flag messages_flags[] = {
    {"state", "STATE",
     "List only visible, claimed or delayed messages. The columns of queue kinds are the states waiting, deferred, "
     "claimed and retrying; backoff is what queue retry frees. Default: all."},
    {"id", "PREFIX", "List only messages whose id starts with PREFIX, or whose MessageId it is. Default: all."},
    search_text_flag,
    error_group_flag,
    search_group_flag,
    search_kind_flag,
    search_meta_flag,
    search_where_flag,
    {"worker", "NAME", "Only jobs that this worker holds. HOST:* covers all workers of a host. Default: all."},
    {"from", "QUEUE", "List only dead letters from this queue. Default: all."},
    {"after", "POSITION", "Continue where an earlier command with the same flags stopped. Default: the start.",
     flag_may_be_empty},
    {"newest", "", "List the newest messages first."},
    {"limit", "N", "Maximum number of messages, 1 to 200. Default: 50."},
};
constexpr cli_flag history_flags[] = {{"span", "DURATION", "Period to show, 1m to 24h. Default: 15m."}};

} // namespace

std::vector<cli_command> inspect_commands() {
  return {
      {"queue messages",
       "burrow queue messages ACCOUNT/QUEUE [--state STATE] [--id PREFIX] [--text TEXT] [--error-group GROUP]\n"
       "       [--kind KIND] [--group NAME] [--meta NAME=VALUE]... [--where PATH=VALUE]...\n"
       "       [--worker NAME] [--from QUEUE] [--newest] [--limit N] [--after POSITION]",
       "List or search messages, with their state, age, size, kind and arguments. This claims nothing. With "
       "--no-headers, the columns KIND, TASK, DUE, PARTS, ARGUMENTS, RELEASED BECAUSE and WORKER are omitted.",
       "  burrow queue messages demo/jobs --state claimed\n  burrow queue messages demo/jobs --newest --limit 5\n"
       "  burrow queue messages demo/jobs-dead --text ann@example.org\n",
       messages_flags, arg::list(arg::queue), messages},
      {"queue why", "burrow queue why ACCOUNT/QUEUE ID",
       "Find a message, and explain why it is not being delivered. ID may be an SQS or SNS MessageId, or the whole id "
       "of a Celery task. The command "
       "follows dead-letter rules and subscriptions. If the message is gone, it exits with 3, and shows the job's "
       "ending if that was kept, or the state of a task's result.",
       "  burrow queue why demo/jobs first\n", no_flags, arg::list(arg::queue, arg::text("ID")), why},
      {"queue history", "burrow queue history [ACCOUNT/QUEUE] [--span 15m]",
       "Show a queue's recent depth and rates, as recorded by this node. Without a queue name, show the totals of all "
       "queues.",
       "  burrow queue history demo/jobs --span 6h\n  burrow queue history\n", history_flags,
       arg::list(arg::queue.optional()), history},
  };
}

} // namespace burrow
