// `burrow queue put, take, settle, peek, show, purge`: the native API by hand. Bodies go to standard output as they
// are only when they are asked for alone; in tables they are cut and made harmless.
#include "actors/common/whole_file.hpp"
#include "actors/gateway/api/http.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/trace_context.hpp"
#include "actors/text/uuid.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "node/admin/messages/job_arguments.hpp"
#include "node/base/text.hpp"
#include "node/cli/commands/queue/endings.hpp"
#include "node/cli/commands/queue/search.hpp"
#include "node/cli/commands/queue/survey.hpp"
#include "node/cli/commands/queue/summary.hpp"
#include "node/cli/commands/command.hpp"
#include "node/cli/client/cluster_reader.hpp"
#include "node/cli/commands/queue/messages.hpp"
#include "actors/text/json_document.hpp"
#include "node/cli/names/names.hpp"
#include "node/cli/output/job_output.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>

namespace burrow {
namespace {

std::string read_body(const cli_context& context) {
  const auto file = context.option("file");
  if (file.empty() && context.words.size() > 1 && context.words[1] != "-") return context.words[1];
  if (file.empty() || file == "-") return or_fail(read_to_end(STDIN_FILENO), exit_usage, "cannot read the body: ");
  return or_fail(read_whole_file(file), exit_usage, fmt::format("--file: cannot read {}: ", file));
}

/// `90`, `15m`, `2h`: as seconds. What is none is left to the node, which says what it may be.
std::string seconds_option(const cli_context& context, std::string_view name) {
  const auto text = context.option(name);
  const auto seconds = parse_seconds(text);
  return seconds ? std::to_string(*seconds) : text;
}

/// What makes a put safe to repeat, as header fields.
void retry_fields(const cli_context& context, http_client::fields& out) {
  const auto key = context.option("idempotency-key"), producer = context.option("producer");
  const auto sequence = context.option("sequence");
  if (producer.empty() != sequence.empty())
    throw cli_failure(exit_usage, "--producer and --sequence must be used together");
  if (!sequence.empty() && !parse_number(sequence))
    throw cli_failure(exit_usage, "--sequence: {} is not a number", one_line(sequence, 30));
  if (!key.empty()) out.emplace_back("Idempotency-Key", key);
  if (producer.empty()) return;
  out.emplace_back("Burrow-Producer", producer);
  out.emplace_back("Burrow-Sequence", sequence);
}

/// The flags that are header fields of an insert.
constexpr std::pair<const char*, const char*> put_headers[] = {
    {"group", "Burrow-Group"}, {"traceparent", "traceparent"}, {"tracestate", "tracestate"}};

/// The values of those flags and of --meta.
cli_json put_attributes(const cli_context& context) {
  // A header field would lose the spaces, and a line break would end it.
  const auto fits_header = [](std::string_view text) {
    return std::ranges::none_of(text, [](unsigned char c) { return c < 0x20 || c == 0x7F; }) &&
           !text.starts_with(' ') && !text.ends_with(' ');
  };
  auto attributes = cli_json::object();
  for (const auto& [flag, value] : context.options) {
    const bool is_header = std::ranges::any_of(put_headers, [&name = flag](auto row) { return name == row.first; });
    if (!is_header && flag != "meta") continue;
    const auto equals = is_header ? std::string::npos : value.find('=');
    const auto text = value.substr(equals + 1);
    if (!fits_header(text))
      throw cli_failure(exit_usage, "--{} must be text without control characters or surrounding spaces", flag);
    const auto name = lower_case(value.substr(0, equals));
    const bool is_meta_name =
        !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == name.npos;
    if (!is_header && (equals == std::string::npos || !is_meta_name))
      throw cli_failure(exit_usage, "--meta must be NAME=VALUE, with letters, digits and hyphens in the name");
    (is_header ? attributes[flag] : attributes["meta"][name]) = text;
  }
  // The node would ignore an invalid trace context.
  if (context.has("traceparent") && !is_traceparent(context.option("traceparent")))
    throw cli_failure(exit_usage, "--traceparent must have the form 00-TRACE_ID-PARENT_ID-FLAGS of W3C Trace Context");
  if (context.has("tracestate") && (!context.has("traceparent") || !is_tracestate(context.option("tracestate"))))
    throw cli_failure(exit_usage, "--tracestate must be a list of KEY=VALUE, and requires --traceparent");
  for (const char* const flag : {"if-claimed", "if-absent"})
    if (context.has(flag) && context.option("id").empty()) throw cli_failure(exit_usage, "--{} requires --id", flag);
  return attributes;
}

void add_attribute_headers(const cli_json& attributes, http_client::fields& fields) {
  for (const auto& [name, header] : put_headers)
    if (attributes.contains(name)) fields.emplace_back(header, text_of(attributes, name));
  if (!attributes.contains("meta")) return;
  for (const auto& [name, value] : attributes.at("meta").items())
    fields.emplace_back("Burrow-Meta-" + name, value.get<std::string>());
}

http_reply send_put(const cli_context& context, cli_client& client, const std::string& path, const std::string& body,
                    const cli_json& attributes, http_client::fields fields) {
  const auto id = context.option("id"), type = context.option("type", "text/plain; charset=utf-8");
  const auto query = with_query("", {{"ttl", seconds_option(context, "ttl")},
                                     {"hide", seconds_option(context, "hide")},
                                     {"at", context.option("at")},
                                     {"priority", context.option("priority")},
                                     {"persistent", context.option("persistent")},
                                     {"if_claimed", context.option("if-claimed")}});
  fields.emplace_back("Content-Type", type);
  if (context.has("if-absent")) fields.emplace_back("If-None-Match", "*");
  add_attribute_headers(attributes, fields);
  const auto target = id.empty() ? path + "/~raw" : path + "/" + url_segment(id);
  return client.send(id.empty() ? "POST" : "PUT", target + query, {.body = body, .headers = fields});
}

int put(const cli_context& context) {
  const put_request request(context);
  cli_client client(context);
  const auto result = request.send(client);
  warn_of_twin_queue(context, client);
  if (print_json_list(context, result)) return exit_done;
  if (const auto id = text_of(result, "id"); !id.empty()) fmt::print("{}\n", id);
  if (result.contains("duplicate") && !context.quiet) fmt::print(stderr, "duplicate: the message was already stored\n");
  return exit_done;
}

/// FROM and REASON only where there is a dead letter among them: elsewhere they would be empty columns.
void print_messages(const cli_context& context, const cli_json& list) {
  const auto is_dead = [](const cli_json& m) { return m.contains("dead_letter") && m.at("dead_letter").is_object(); };
  const bool any_dead = std::any_of(list.begin(), list.end(), is_dead);
  std::vector<std::string> heads{"ID", "TTL", "HIDE", "CLAIMS", "TYPE", "BODY"};
  if (any_dead) heads.insert(heads.begin() + 4, {"FROM", "REASON"});
  std::vector<std::vector<std::string>> rows;
  for (const auto& m : list) {
    const auto ttl = m.value("ttl", std::uint64_t{0}), hide = m.value("hide", std::uint64_t{0});
    const auto delay = hide > 0 ? human_time(static_cast<double>(hide)) : "-";
    const auto masked = job_document(body_of(m)).masked_arguments();
    rows.push_back({one_line(m.value("id", ""), 32), ttl ? human_time(static_cast<double>(ttl)) : "never",
                    job_waits_for_parts(m) ? "parts" : delay, std::to_string(m.value("claims", 0)),
                    one_line(m.value("content_type", ""), 26), masked ? one_line(*masked, 30) : shown_body(m, 30)});
    if (!any_dead) continue;
    const auto from = is_dead(m) ? m.at("dead_letter") : cli_json::object();
    rows.back().insert(rows.back().begin() + 4, {one_line(from.value("queue", "-"), 32), from.value("reason", "-")});
  }
  fmt::print("{}", table_text(heads, rows, context.heads));
}

int report_no_messages(const cli_context& context) {
  if (context.output == output_format::json) fmt::print("[]\n");
  if (!context.quiet) fmt::print(stderr, "no messages\n");
  return exit_not_found;
}

void print_taken(const cli_context& context, const cli_json& list) {
  if (context.has("body")) {
    for (const auto& message : list) fmt::print("{}\n", body_of(message));
  } else if (!print_json_list(context, list)) {
    print_messages(context, list);
  }
}

int take(const cli_context& context) {
  const auto path = context.target.path();
  const auto wait = context.seconds("wait", 0, 0, 120);
  const auto limit = context.number("limit", 1, 1, 100);
  const auto hide = context.seconds("hide", 60, 1, 1'209'600);
  cli_client client(context);
  const auto target = fmt::format("{}?limit={}&hide={}&wait={}&detail=full", path, limit, hide, wait);
  const auto reply = client.send("POST", target, {.expected = {404}, .wait_s = static_cast<double>(wait)});
  if (reply.status == 404) return report_no_messages(context);
  const auto list = json_of(reply, json_array);
  print_taken(context, list);
  if (!context.has("ack")) {
    if (!context.quiet && context.output == output_format::table)
      fmt::print(stderr, "claimed for {}; use --ack to delete them, or --output json to see the receipts\n",
                 human_time(static_cast<double>(hide)));
    return exit_done;
  }
  // Only after they are out (`send` sees to that), so that a broken pipe or a full disk loses nothing.
  cli_json entries = cli_json::array();
  for (const auto& m : list) entries.push_back({{"id", m.value("id", "")}, {"receipt", m.value("receipt", "")}});
  const cli_json request{{"messages", std::move(entries)}};
  const auto done = client.send("POST", path + "/~ack", {.json = request});
  const auto parsed = json_of(done, "failed");
  const auto failed = parsed.value("failed", 0);
  if (failed == 0) return exit_done;
  throw cli_failure(exit_refused, "{} messages were not acknowledged: another consumer has claimed them", failed);
}

/// The id in this queue of the message with that MessageId. Nothing if the text is no MessageId.
std::optional<std::string> id_for_message_uuid(const cli_context& context, cli_client& client,
                                               const std::string& text) {
  const auto generated = parse_message_uuid(text);
  if (!generated) return std::nullopt;
  // Only a lookup finds a message that its sender has named.
  const auto lookup =
      with_query("/admin/v1/why", {{"account", context.target.account}, {"queue", context.target.name}, {"id", text}});
  const auto found = optional_reads(client).get("the message", lookup, "reasons").value;
  const bool is_here = found.contains("queue") && text_of(found, "queue") == context.target.name;
  return is_here ? text_of(found, "id") : generated->text26();
}

int settle(const cli_context& context) {
  const auto path = context.target.path();
  if (context.option("receipt").empty())
    throw cli_failure(exit_usage, "--receipt is required; burrow queue take --output json shows it");
  cli_json entry{{"id", context.words[1]}, {"receipt", context.option("receipt")}, {"outcome", context.words[2]}};
  if (context.has("after")) entry["after"] = context.seconds("after", 0, 0, limits::hide_s_max);
  if (context.has("error")) entry["error"] = context.option("error");
  cli_client client(context);
  const auto send_entry = [&]() -> cli_json {
    const auto reply = client.send("POST", path + "/~settle", {.json = {{"messages", cli_json::array({entry})}}});
    return json_of(reply, "results").at("results").at(0);
  };
  auto result = send_entry();
  const bool is_refused = count_in(result, "status") >= 400;
  if (const auto id = is_refused ? id_for_message_uuid(context, client, context.words[1]) : std::nullopt;
      id && *id != context.words[1]) {
    entry["id"] = *id;
    result = send_entry();
  }
  if (const auto status = count_in(result, "status"); status >= 400) {
    const auto failure = failure_of({static_cast<int>(status), {}, result.at("problem").dump()});
    std::string text = failure.what();
    if (text_of(result.at("problem"), "type") == "/problems/no-dead-letter")
      text += ": the queue has no dead_letter rule, its target does not exist, or the message has moved too often. The "
              "claim continues; set a rule, or use retry or done.";
    throw cli_failure(failure.code, text);
  }
  if (print_json_list(context, result)) return exit_done;
  const auto hide = count_in(result, "hide");
  fmt::print("{}{}\n", text_of(result, "state"), hide > 0 ? " for " + human_time(static_cast<double>(hide)) : "");
  return exit_done;
}

int peek(const cli_context& context) {
  const auto path = context.target.path();
  const auto limit = context.number("limit", 10, 1, 1000);
  cli_client client(context);
  auto messages = cli_json::array();
  std::string cursor;
  for (bool has_more = true; has_more && messages.size() < limit;) { // a page can be shorter than its limit
    const auto target = with_query(path, {{"limit", std::to_string(limit - messages.size())},
                                          {"detail", "full"},
                                          {"match_hidden", context.has("hidden") ? "true" : ""},
                                          {"cursor", cursor}});
    const auto reply = client.send("GET", target, {.expected = {404}});
    const auto page = reply.status == 404 ? cli_json::array() : json_of(reply, json_array);
    messages.insert(messages.end(), page.begin(), page.end());
    const std::string next(reply.field("burrow-cursor"));
    has_more = !reply.field("link").empty() && !next.empty() && std::exchange(cursor, next) != next;
  }
  if (messages.empty()) {
    optional_reads reads(client);
    note_unknown_queue(context, reads);
    return report_no_messages(context);
  }
  print_taken(context, messages);
  return exit_done;
}

int show(const cli_context& context) {
  cli_client client(context);
  const auto stats = read_stats(client, context.target);
  if (print_json_list(context, stats)) return exit_done;
  return print_queue_summary(context, client, context.target, stats);
}

int purge(const cli_context& context) {
  if (has_search(context) || context.has("id")) return purge_selected(context);
  if (context.has("older-than")) return purge_older(context);
  if (context.has("dry-run"))
    throw cli_failure(exit_usage, "--dry-run requires --older-than, --id, or a flag that selects, such as --kind");
  cli_client client(context);
  optional_reads reads(client);
  const auto stats = read_stats(client, context.target);
  const auto count = message_count(stats);
  if (count == 0) note_unknown_queue(context, reads);
  const auto what = fmt::format("{} holds {}, {}; {} will be deleted permanently.", one_line(context.words[0], 60),
                                human_count(count, "message"), human_size(stats.value("bytes", std::uint64_t{0})),
                                count == 1 ? "it" : "all of them");
  if (!context.quiet) fmt::print(stderr, "{}\n", what);
  note_endings_kept_by_purge(context, stats);
  confirm(context, "");
  const auto done = client.send("DELETE", context.target.path() + "?match_hidden=true", {.expected = {404}});
  const auto gone = done.status == 404 ? std::uint64_t{0} : parse_number(done.field("burrow-count")).value_or(count);
  const cli_json result{{"removed", gone}};
  if (!print_json_list(context, result)) fmt::print("{} removed\n", human_count(gone));
  return exit_done;
}

constexpr cli_flag body_only{"body", "", "Print only the bodies, each followed by a newline."};
constexpr cli_flag put_flags[] = {
    {"file", "F", "Read the body from a file; - is standard input. Default: BODY."},
    {"id", "ID", "Message id. Default: generated by the node."},
    {"ttl", "S", "Time to live, such as 90, 15m or 2h; 0 never expires. Default: the queue's setting."},
    {"hide", "S", "Delay before the message becomes visible. Default: the queue's setting."},
    {"at", "TIME", "When the message is due and its ttl starts, such as 2030-01-31T08:00:00Z. Default: --hide."},
    {"type", "T", "Content type. Default: text/plain; charset=utf-8."},
    {"group", "NAME", "Group of the message. Default: none."},
    {"priority", "N", "Priority from 0 to 9; 9 is taken first. Default: 0."},
    {"meta", "NAME=VALUE", "Metadata. Repeat for up to 16 names. Default: none.", flag_repeats},
    {"persistent", "BOOL", "true refuses a queue with the durability memory. Default: unset."},
    {"traceparent", "T", "W3C trace context to store with the message. Default: none."},
    {"tracestate", "T", "Vendor data of that trace context. Default: none."},
    {"if-claimed", "MODE",
     "If a worker holds the message with this id: replace ends its claim, and wait delivers the new message after "
     "it. Default: wait if the worker has a receipt and the group stays, else replace."},
    {"if-absent", "", "Exit with 5 instead of replacing a message that has this id."},
    {"idempotency-key", "K", "Deduplicate retries that use the same key. Default: none."},
    {"producer", "P", "Producer name for deduplication; requires --sequence. Default: none."},
    {"sequence", "N", "The producer's sequence number for this message. Required with --producer."},
};
constexpr cli_flag take_flags[] = {
    {"limit", "N", "Maximum number of messages, 1 to 100. Default: 1."},
    {"hide", "S", "Duration of the claim, such as 90, 15m or 2h. Default: 60."},
    {"wait", "S", "Seconds to wait for a message, 0 to 120. Default: 0."},
    {"ack", "", "Acknowledge the messages after printing them, which deletes them as done."},
    body_only};
constexpr cli_flag settle_flags[] = {
    {"receipt", "R", "The receipt that the claim returned. Required."},
    {"after", "S", "Delay of retry or release, such as 90 or 15m. Default: the queue's back-off, or 0 for release."},
    {"error", "TEXT", "Why the job failed, for retry or reject. Default: none."},
};
constexpr cli_flag peek_flags[] = {{"limit", "N", "Maximum number of messages, 1 to 1000. Default: 10."},
                                   {"hidden", "", "Include claimed and delayed messages."},
                                   body_only};
constexpr cli_flag purge_flags[] = {
    {"older-than", "DURATION", "Delete only messages older than this, such as 2d. Default: all messages."},
    search_text_flag,
    error_group_flag,
    search_group_flag,
    search_kind_flag,
    search_meta_flag,
    search_where_flag,
    {"id", "ID", "Delete only this message. Repeat for up to 1000. Default: all messages.", flag_repeats},
    {"dry-run", "", "With one of these flags, count the messages without deleting them."},
};

} // namespace

std::span<const cli_flag> put_request::flags() { return put_flags; }

put_request::put_request(const cli_context& context)
    : context_(context) {
  retry_fields(context, retry_headers_);
  attributes_ = put_attributes(context);
  body_ = read_body(context);
}

cli_json put_request::send(cli_client& client) const {
  const auto reply = send_put(context_, client, context_.target.path(), body_, attributes_, retry_headers_);
  std::string shown = context_.option("id");
  if (shown.empty() && reply.status != 204) shown = text_of(json_of(reply, "id"), "id");
  const bool duplicate = !reply.field("burrow-duplicate").empty();
  cli_json result{{"id", shown}, {"created", reply.status == 201}};
  if (duplicate) result["duplicate"] = true;
  if (!reply.field("idempotency-replayed").empty()) result["replayed"] = true;
  return result;
}

outgoing_message message_in_arguments(const cli_context& context) {
  outgoing_message outgoing;
  retry_fields(context, outgoing.headers);
  const auto attributes = put_attributes(context);
  outgoing.body = read_body(context);
  outgoing.headers.emplace_back("Content-Type", context.option("type", "text/plain; charset=utf-8"));
  add_attribute_headers(attributes, outgoing.headers);
  return outgoing;
}

std::vector<cli_command> queue_commands() {
  return {
      {"queue put",
       "burrow queue put ACCOUNT/QUEUE [BODY | -] [--file F] [--id ID] [--ttl S]\n" +
           std::string(put_request::usage_lines),
       "Send one message and print its id. Without BODY or --file, the body is read from standard input. With "
       "--idempotency-key, or --producer and --sequence, a retry stores the message only once.",
       "  burrow queue put demo/jobs 'first message'\n"
       "  burrow queue put demo/jobs --id inv-1 --type application/json --file inv.json\n"
       "  burrow queue put demo/jobs 'invoice' --group acme --meta kind=mail --hide 30d\n"
       "  burrow queue put demo/jobs 'once' --idempotency-key 5f1c\n",
       put_flags, arg::list(arg::queue, arg::text("BODY").optional()), put},
      {"queue take", "burrow queue take ACCOUNT/QUEUE [--limit N] [--hide S] [--wait S] [--ack] [--body]",
       "Claim messages and print them.",
       "  burrow queue take demo/jobs --ack\n  burrow queue take demo/jobs --limit 10 --wait 30 --output jsonl\n",
       take_flags, arg::list(arg::queue), take},
      {"queue settle",
       "burrow queue settle ACCOUNT/QUEUE ID done|retry|reject|release --receipt R [--after S] [--error TEXT]",
       "Finish a claimed message and print its new state. done deletes it, retry delays it for another attempt, reject "
       "makes it a dead letter, and release returns it without counting the attempt.",
       "  burrow queue settle demo/jobs inv-1 done --receipt RECEIPT\n"
       "  burrow queue settle demo/jobs inv-1 retry --receipt RECEIPT --error 'provider is down'\n",
       settle_flags, arg::list(arg::queue, arg::text("ID"), arg::text("done|retry|reject|release")), settle},
      {"queue peek", "burrow queue peek ACCOUNT/QUEUE [--limit N] [--hidden] [--body]",
       "Show messages without claiming them.",
       "  burrow queue peek demo/jobs\n  burrow queue peek demo/jobs --hidden --limit 100 --output json\n", peek_flags,
       arg::list(arg::queue), peek},
      {"queue show", "burrow queue show ACCOUNT/QUEUE",
       "Summarize a queue's state, backlog, rates, rules and problems. JSON output has all its counters.",
       "  burrow queue show demo/jobs\n  burrow queue show demo/jobs --output json\n", no_flags, arg::list(arg::queue),
       show},
      {"queue purge",
       "burrow queue purge ACCOUNT/QUEUE [--older-than 2d] [--text TEXT] [--error-group GROUP]\n"
       "       [--kind KIND] [--group NAME] [--meta NAME=VALUE]... [--where PATH=VALUE]...\n"
       "       [--id ID ...] [--dry-run] [--yes]",
       "Delete all or some messages of a queue, including hidden ones. The command shows their number and asks "
       "for confirmation. It keeps the endings of finished jobs.",
       "  burrow queue purge demo/jobs\n  burrow queue purge demo/jobs --older-than 2d --dry-run\n"
       "  burrow queue purge demo/jobs --kind mail --where customer.id=42 --dry-run\n",
       purge_flags, arg::list(arg::queue), purge},
  };
}

} // namespace burrow
