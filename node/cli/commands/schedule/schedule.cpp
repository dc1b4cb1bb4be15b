// `burrow schedule`: messages that the cluster sends at recurring times.
#include "actors/gateway/api/schedule_table.hpp"
#include "actors/text/base64.hpp"
#include "actors/text/json_scan.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/schedule.hpp"
#include "node/base/files/document.hpp"
#include "node/base/control_characters.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/client/managed_queues.hpp"
#include "node/cli/names/reference_check.hpp"
#include "node/cli/commands/command.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iostream>
#include <iterator>

namespace burrow {
namespace {

// ---- output

std::string schedule_when(const cli_json& item) {
  if (item.at("every").is_number()) return fmt::format("every {} s", count_in(item, "every"));
  return one_line(text_of(item, "cron"), 60) + " (" + text_of(item, "time_zone") + ')';
}

std::string schedule_last_run(const cli_json& item) {
  const auto& last = item.at("last");
  return last.is_null() ? "-" : text_of(last, "due") + ' ' + text_of(last, "result");
}

void print_schedule_list(const cli_context& context, const std::vector<cli_json>& all) {
  if (print_json_list(context, cli_json(all))) return;
  std::vector<std::vector<std::string>> rows;
  for (const auto& item : all) {
    const auto& next = item.at("next");
    const std::string first = next.empty() ? "-" : next.front().get<std::string>();
    rows.push_back({one_line(text_of(item, "account") + '/' + text_of(item, "queue"), 80),
                    one_line(text_of(item, "name"), 80), schedule_when(item),
                    item.at("paused") == true ? "paused" : first, schedule_last_run(item), number_of(item, "missed")});
  }
  print_table(context, {"QUEUE", "NAME", "WHEN", "NEXT", "LAST", "MISSED"}, rows,
              "no schedules; create one with burrow schedule set");
}

/// Unlike json_of(), this keeps the digits of integers that exceed 64 bits.
std::string scheduled_message_text(const http_reply& reply) {
  const auto exact = parse_documents(reply.body, [](std::string_view, std::string_view) { return true; });
  if (!exact || exact->empty()) return json_of(reply, "message").at("message").dump();
  return exact_json_text(exact->front().root.at("message"));
}

int print_schedule(const cli_context& context, const http_reply& reply) {
  const auto item = json_of(reply, "name");
  if (print_json_list(context, item)) return exit_done;
  const auto row = [](std::string_view name, const std::string& value) { fmt::print("{:<9}{}\n", name, value); };
  row("name", one_line(text_of(item, "name"), 255));
  row("when", schedule_when(item));
  row("state", item.at("paused") == true ? "paused" : "active");
  row("overlap", text_of(item, "overlap"));
  if (item.contains("message")) row("message", printable_prefix(scheduled_message_text(reply), 200));
  std::string_view label = "next";
  for (const auto& time : item.at("next")) row(std::exchange(label, ""), time.get<std::string>());
  row("last", schedule_last_run(item));
  row("missed", number_of(item, "missed"));
  return exit_done;
}

// ---- requests

std::string schedule_path(const named_queue& target, const std::string& name) {
  if (name.empty()) throw cli_failure(exit_usage, "NAME is empty; burrow schedule list shows the names");
  return target.path() + "/~schedules/" + url_segment(name);
}

/// The queue or topic whose existing schedules the first argument means.
named_queue scheduled_source(const cli_context& context, retry_policy retries = retry_policy::none) {
  return with_existing_source(context, "/~schedules?detail=attributes&limit=1", retries).target;
}

/// An operator who may not read bodies gets the rest of the schedule.
int show_schedule(const cli_context& context) {
  const auto path = schedule_path(scheduled_source(context), context.words[1]);
  cli_client client(context);
  auto reply = client.send("GET", path, {.expected = {403}});
  if (reply.status == 403) {
    reply = client.send("GET", path + "?detail=attributes");
    if (!context.quiet) fmt::print(stderr, "its message is hidden from operators (dashboard.bodies)\n");
  }
  return print_schedule(context, reply);
}

/// Reads one byte more than a schedule can have, so that the node refuses a file that is too large.
std::string scheduled_body(const cli_context& context) {
  if (context.has("file") == (context.words.size() == 3))
    throw cli_failure(exit_usage, "specify either BODY or --file");
  if (!context.has("file")) return context.words[2];
  const auto name = context.option("file");
  std::ifstream file;
  if (name != "-") file.open(name, std::ios::binary);
  std::istream& in = name == "-" ? std::cin : file;
  std::string body(queue::schedule_body_bytes_max + 1, '\0');
  in.read(body.data(), static_cast<std::streamsize>(body.size()));
  body.resize(static_cast<std::size_t>(in.gcount()));
  if (!in.bad() && (in.eof() || in.good())) return body;
  throw cli_failure(exit_usage, "--file: cannot read {}", name);
}

cli_json scheduled_message(const cli_context& context) {
  const auto body = scheduled_body(context);
  cli_json message{{"body_base64", ""}};
  base64_append(message["body_base64"].get_ref<std::string&>(), body);
  const bool is_json = (body.starts_with('{') || body.starts_with('[')) && json_is_valid(body);
  const char* const text_type = utf8_is_valid(body) ? "text/plain; charset=utf-8" : "application/octet-stream";
  message["content_type"] = context.option("type", is_json ? "application/json" : text_type);
  if (context.has("ttl")) message["ttl"] = context.seconds("ttl", 0, 0, limits::ttl_s_max);
  if (context.has("priority")) message["priority"] = context.number("priority", 0, 0, limits::priorities_max - 1);
  if (context.has("group")) message["group"] = context.option("group");
  for (const auto& [flag, text] : context.options) {
    if (flag != "meta") continue;
    const auto equals = text.find('=');
    if (equals == std::string::npos) throw cli_failure(exit_usage, "--meta must be NAME=VALUE");
    message["meta"][text.substr(0, equals)] = text.substr(equals + 1);
  }
  return message;
}

/// The schedules of the queue or account that the argument names, or of all accounts.
std::vector<cli_json> schedules_in_scope(const cli_context& context, cli_client& client) {
  client.retry(retry_policy::refusals);
  if (!context.target.name.empty())
    return read_schedules(client, scheduled_source(context, retry_policy::refusals), false);
  std::vector<cli_json> all;
  for (const auto& account : accounts_in_scope(context, client))
    each_queue(client, account, [&](const cli_json& item) {
      if (count_in(item, "schedules") == 0) return;
      std::ranges::move(read_schedules(client, {account, text_of(item, "id")}, false), std::back_inserter(all));
    });
  return all;
}

// ---- commands

int set_schedule(const cli_context& context) {
  if (context.has("cron") == context.has("every"))
    throw cli_failure(exit_usage, "specify either --cron EXPRESSION or --every DURATION");
  if (context.has("every") && context.has("time-zone")) throw cli_failure(exit_usage, "--time-zone needs --cron");
  auto body = cli_json::object();
  for (const auto& row : schedule_timing_rows) {
    if (!context.has(row.flag)) continue;
    if (row.text != nullptr)
      body[row.name] = context.option(row.flag);
    else
      body[row.name] = context.seconds(row.flag, 0, row.min, row.max);
  }
  for (const auto& row : schedule_option_rows)
    if (context.has(row.name)) body[row.name] = row.is_switch() ? cli_json(true) : cli_json(context.option(row.name));
  body["message"] = scheduled_message(context);
  cli_client client(context);
  reference_check check(client, context.target.account);
  const auto path = schedule_path(with_new_source(context, check).target, context.words[1]);
  return print_schedule(context, client.send("PUT", path, {.json = body}));
}

int list_schedules_command(const cli_context& context) {
  cli_client client(context);
  print_schedule_list(context, schedules_in_scope(context, client));
  return exit_done;
}

/// Leaves the schedules that `resume --all` is meant for, and names those that stay paused.
void select_schedules_to_resume(std::vector<cli_json>& all) {
  const auto is_held_alone = [](const cli_json& item) { return text_of(item, "hold") == "single"; };
  for (const auto& item : all)
    if (is_held_alone(item))
      fmt::print(stderr,
                 "warning: {0}/{1} {2} stays paused, because an operator paused it by name; to resume it, run "
                 "burrow schedule resume {0}/{1} {2}\n",
                 text_of(item, "account"), text_of(item, "queue"), text_of(item, "name"));
  std::erase_if(all, [&](const cli_json& item) { return item.at("paused") == false || is_held_alone(item); });
}

void omit_unmanaged_schedules(cli_client& client, std::vector<cli_json>& all) {
  const auto queue_of = [](const cli_json& item) { return text_of(item, "account") + '/' + text_of(item, "queue"); };
  std::set<std::string> names;
  for (const auto& item : all) names.insert(queue_of(item));
  std::erase_if(names, [&](const std::string& name) { return !is_unmanaged(client, named_queue::split(name)); });
  std::erase_if(all, [&](const cli_json& item) { return names.contains(queue_of(item)); });
  warn_of_unmanaged(names);
}

int set_schedules_paused(const cli_context& context, bool paused) {
  if (context.has("all") == (context.words.size() == 2))
    throw cli_failure(exit_usage, "specify either ACCOUNT/QUEUE NAME or --all");
  const request_options patch{.json = {{"paused", paused}},
                              .headers = {{"Prefer", context.has("all") ? "hold-pause=bulk" : "hold-pause"}}};
  if (!context.has("all")) {
    const auto path = schedule_path(scheduled_source(context), context.words[1]);
    return print_schedule(context, cli_client(context).send("PATCH", path, patch));
  }
  cli_client client(context);
  auto all = schedules_in_scope(context, client);
  // An operator's pause also replaces that of an application.
  if (!paused) select_schedules_to_resume(all);
  if (context.target.name.empty()) omit_unmanaged_schedules(client, all);
  const auto question = fmt::format("This {} {}.", paused ? "pauses" : "resumes", human_count(all.size(), "schedule"));
  if (!all.empty()) confirm(context, question);
  for (auto& item : all) {
    const auto path = schedule_path({text_of(item, "account"), text_of(item, "queue")}, text_of(item, "name"));
    item.erase("hold");
    item.update(json_of(client.send("PATCH", path, patch), "name"));
  }
  if (!all.empty() || context.output != output_format::table) print_schedule_list(context, all);
  return exit_done;
}

int run_schedule_now(const cli_context& context) {
  const auto path = schedule_path(scheduled_source(context), context.words[1]);
  cli_client client(context);
  const auto reply = client.send("POST", path + "/~run");
  const auto sent = json_of(reply, "id");
  if (!print_json_list(context, sent) && !context.quiet) fmt::print("sent {}\n", text_of(sent, "id"));
  return exit_done;
}

int delete_schedule(const cli_context& context) {
  const auto question = fmt::format("This deletes the schedule {} of {}.", one_line(context.words[1], 255),
                                    one_line(context.words[0], 255));
  const auto path = schedule_path(scheduled_source(context), context.words[1]);
  confirm(context, question);
  cli_client(context).send("DELETE", path);
  if (!print_json_list(context, cli_json{{"name", context.words[1]}, {"deleted", true}}) && !context.quiet)
    fmt::print("deleted the schedule {}\n", one_line(context.words[1], 255));
  return exit_done;
}

constexpr cli_flag scheduled_message_flags[] = {
    {"file", "FILE", "Read the body from a file; - is standard input. Default: BODY."},
    {"type", "TYPE", "Media type of the body. Default: JSON, text or binary, according to the body."},
    {"ttl", "DURATION", "Time to live of each message; 0 never expires. Default: the queue's setting."},
    {"group", "NAME", "Group of each message. Default: none."},
    {"priority", "N", "Priority from 0 to 9; 9 is taken first. Default: 0."},
    {"meta", "NAME=VALUE", "Metadata. Repeat for up to 14 names. Default: none.", flag_repeats},
};
constexpr cli_flag schedule_pause_flags[] = {
    {"all", "", "Apply to all schedules of the queue, of the account, or of the cluster."}};

std::vector<cli_flag> schedule_definition_flags() {
  std::vector<cli_flag> flags;
  for (const auto& row : schedule_timing_rows) flags.push_back({row.flag, row.placeholder, row.help});
  for (const auto& row : schedule_option_rows) flags.push_back({row.name, row.is_switch() ? "" : "MODE", row.help});
  flags.insert(flags.end(), std::begin(scheduled_message_flags), std::end(scheduled_message_flags));
  return flags;
}

std::string schedule_options_usage() {
  std::string usage;
  for (const auto& row : schedule_option_rows)
    usage += fmt::format("[--{}{}] ", row.name, row.is_switch() ? "" : " MODE");
  return usage;
}

} // namespace

std::vector<cli_command> schedule_commands() {
  static const auto schedule_set_flags = schedule_definition_flags();
  return {
      {"schedule set",
       "burrow schedule set ACCOUNT/QUEUE NAME (--cron EXPRESSION [--time-zone ZONE] | --every DURATION) " +
           schedule_options_usage() +
           "[--type TYPE] [--ttl DURATION] [--group NAME] [--priority N] "
           "[--meta NAME=VALUE]... (BODY | --file FILE)",
       "Create or replace a schedule. If its timing is unchanged, it keeps its next due time.",
       "  burrow schedule set shop/reports nightly --cron '30 2 * * *' --time-zone Europe/Berlin sales\n"
       "  burrow schedule set shop/sync stock --every 5m --overlap skip refresh\n",
       schedule_set_flags, arg::list(arg::queue, arg::text("NAME"), arg::text("BODY").optional()), set_schedule},
      {"schedule list", "burrow schedule list [ACCOUNT | ACCOUNT/QUEUE]",
       "List schedules with their next and last runs. Without an argument, list those of all accounts.",
       "  burrow schedule list shop/reports\n", no_flags, arg::list(arg::scope.optional()), list_schedules_command},
      {"schedule show", "burrow schedule show ACCOUNT/QUEUE NAME",
       "Show a schedule with its message and its next three due times.",
       "  burrow schedule show shop/reports nightly\n", no_flags, arg::list(arg::queue, arg::text("NAME")),
       show_schedule},
      {"schedule pause",
       "burrow schedule pause ACCOUNT/QUEUE NAME\nburrow schedule pause [ACCOUNT | ACCOUNT/QUEUE] --all",
       "Stop sending messages. Due times during the pause do not count as missed.",
       "  burrow schedule pause shop/reports nightly\n", schedule_pause_flags,
       arg::list(arg::scope.optional(), arg::text("NAME").optional()),
       [](const cli_context& context) { return set_schedules_paused(context, true); }},
      {"schedule resume",
       "burrow schedule resume ACCOUNT/QUEUE NAME\nburrow schedule resume [ACCOUNT | ACCOUNT/QUEUE] --all",
       "Continue with the next due time. --all leaves out the schedules that an operator has paused by name.",
       "  burrow schedule resume shop/reports nightly\n  burrow schedule resume --all     # after a restore\n",
       schedule_pause_flags, arg::list(arg::scope.optional(), arg::text("NAME").optional()),
       [](const cli_context& context) { return set_schedules_paused(context, false); }},
      {"schedule run", "burrow schedule run ACCOUNT/QUEUE NAME",
       "Send a schedule's message now, even if it is paused. Its due times stay as they are.",
       "  burrow schedule run shop/reports nightly\n", no_flags, arg::list(arg::queue, arg::text("NAME")),
       run_schedule_now},
      {"schedule delete", "burrow schedule delete ACCOUNT/QUEUE NAME",
       "Delete a schedule. Messages that it has sent stay in the queue.",
       "  burrow schedule delete shop/reports nightly\n", no_flags, arg::list(arg::queue, arg::text("NAME")),
       delete_schedule},
  };
}

} // namespace burrow
