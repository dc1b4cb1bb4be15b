#include "node/cli/commands/work/protocol.hpp"

#include "actors/text/json_document.hpp"
#include "actors/text/json_members.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/client.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace burrow::work {
namespace {

constexpr std::uint64_t retry_after_max_s = 60;

std::int64_t whole_seconds(duration time) { return time / std::chrono::seconds(1); }

/// Replaces bytes that are not UTF-8, which a command's output may have.
std::string compact_json(const cli_json& value) {
  return value.dump(-1, ' ', false, cli_json::error_handler_t::replace);
}

/// Inserts `json` as text, so that its numbers keep their digits.
std::string with_raw_member(const cli_json& object, std::string_view name, std::string_view json) {
  auto text = compact_json(object);
  if (!json.empty()) text.insert(text.size() - 1, fmt::format(",\"{}\":{}", name, json));
  return text;
}

std::string entry_body(const request_entry& entry, lane via) {
  cli_json item{{"id", entry.id}, {"receipt", entry.receipt}};
  if (entry.running) item["running_ms"] = entry.running->count();
  if (via == lane::extend) return with_raw_member(item, "progress", entry.progress);
  const auto& ended = entry.result;
  item["outcome"] = name_of(ended.kind);
  if (ended.after) item["after"] = *ended.after;
  if (!ended.error.empty() && (ended.kind == outcome::retry || ended.kind == outcome::reject))
    item["error"] = ended.error;
  if (!ended.value.omitted.empty()) item["result_omitted"] = ended.value.omitted;
  return with_raw_member(item, "result", ended.value.json);
}

std::string request_body(const request& outgoing) {
  std::vector<std::string> entries;
  for (const auto& entry : outgoing.entries) entries.push_back(entry_body(entry, outgoing.via));
  const auto hide = outgoing.via == lane::extend ? fmt::format(",\"hide\":{}", whole_seconds(outgoing.hide)) : "";
  return fmt::format("{{\"messages\":[{}]{}}}", fmt::join(entries, ","), hide);
}

std::string request_target(const std::string& path, const request& outgoing) {
  if (outgoing.via == lane::extend) return path + "/~extend";
  if (outgoing.limit == 0) return path + "/~settle";
  return fmt::format("{}/~settle?take=true&hide={}&limit={}&wait={}", path, whole_seconds(outgoing.hide),
                     outgoing.limit, whole_seconds(outgoing.wait));
}

/// Null if there is no such field.
const cli_json& field_of(const cli_json& object, const char* key) {
  static const cli_json missing;
  const auto found = object.find(key);
  return found == object.end() ? missing : *found;
}

std::string string_field(const cli_json& object, const char* key) {
  const auto& value = field_of(object, key);
  return value.is_string() ? value.get<std::string>() : std::string{};
}

request_status problem_status(int code, const cli_json& problem) {
  auto text = string_field(problem, "title");
  const auto detail = string_field(problem, "detail");
  if (!detail.empty() && detail != text) text += text.empty() ? detail : ": " + detail;
  if (text.empty()) text = fmt::format("status {}", code);
  return {code, string_field(problem, "type"), one_line(text, 400)};
}

request_status entry_status(const cli_json& entry) {
  return problem_status(static_cast<int>(count_in(entry, "status")), field_of(entry, "problem"));
}

request_status refusal_status(const http_reply& reply, const cli_json& problem, const std::string& url) {
  auto status = problem_status(reply.status, problem);
  if (reply.status == 404) status.text = "status 404; it is not a Burrow node";
  if (reply.status == 401) status.text += " Set BURROW_KEY_FILE to a file with a valid key.";
  if (reply.status == 403 && status.text.find(" role ") == std::string::npos)
    status.text += " A worker needs the role consumer or worker for this queue.";
  status.text = fmt::format("{} responded: {}", url, status.text);
  return status;
}

claimed_message read_message(const cli_json& item) {
  const auto& meta = field_of(item, "meta");
  return {.id = string_field(item, "id"),
          .receipt = string_field(item, "receipt"),
          .body = field_of(item, "body").is_string() ? body_of(item) : std::string{},
          .content_type = string_field(item, "content_type"),
          .group = string_field(item, "group"),
          .meta = meta.is_object() ? meta.dump(-1, ' ', true, cli_json::error_handler_t::replace) : "{}",
          .traceparent = string_field(field_of(item, "trace"), "traceparent"),
          .attempt = count_in(item, "claims"),
          .content_encoding = string_field(meta, "content-encoding"),
          .tracestate = string_field(field_of(item, "trace"), "tracestate"),
          .expired_claims = count_in(item, "expired_claims"),
          .last_progress = string_field(item, "progress")};
}

/// Turns the progress of each message into a string. Parsing it would round its numbers.
std::string with_quoted_progress(std::string_view body) {
  std::string text;
  const char* copied = body.data();
  const auto quote = [&](std::string_view name, std::string_view value) {
    if (name != "progress") return true;
    text.append(copied, static_cast<std::size_t>(value.data() - copied)).append(compact_json(cli_json(value)));
    copied = value.data() + value.size();
    return true;
  };
  json_scan document(body);
  const bool is_valid = json_object(document, [&](std::string_view name, std::string_view value) {
    json_scan list(value);
    bool has_more = name == "messages" && list.take('[');
    while (has_more) has_more = json_object(list, quote) && list.take(',');
    return true;
  });
  if (!is_valid) return std::string(body);
  text.append(copied, body.data() + body.size());
  return text;
}

/// Returns false if `document` does not answer `outgoing`.
bool read_success(const cli_json& document, const request& outgoing, response& out) {
  const auto& results = field_of(document, "results");
  const auto& messages = field_of(document, "messages");
  if (!results.is_array() || results.size() != outgoing.entries.size()) return false;
  for (const auto& entry : results)
    out.results.push_back({entry_status(entry), string_field(entry, "state"), count_in(entry, "hide")});
  if (outgoing.limit == 0) return true;
  if (!messages.is_array() || messages.size() > outgoing.limit) return false;
  for (const auto& item : messages) out.messages.push_back(read_message(item));
  if (const auto& failure = field_of(document, "take_error"); failure.is_object())
    out.take_error = entry_status(failure);
  return true;
}

} // namespace

response exchange(http_client& client, const std::string& path, const request& outgoing) {
  http_client::fields headers{{"Content-Type", "application/json"}};
  if (outgoing.limit > 0) headers.emplace_back("Prefer", "one-per-group, outlive-ttl");
  if (!outgoing.key.empty()) headers.emplace_back("Idempotency-Key", outgoing.key);
  if (!outgoing.worker.empty()) headers.emplace_back("Burrow-Worker", outgoing.worker);
  const auto reply = client.call("POST", request_target(path, outgoing), request_body(outgoing), headers,
                                 std::chrono::duration<double>(outgoing.timeout).count());
  response out;
  if (!reply) {
    out.status.text = reply.error().context;
    out.is_misconfigured = reply.code() == errc::config_invalid;
    return out;
  }
  const bool has_progress = reply->body.find("\"progress\"") != std::string::npos;
  const auto document = has_progress ? parse_json(with_quoted_progress(reply->body)) : parse_json(reply->body);
  if (reply->status >= 300) {
    out.status = refusal_status(*reply, document, client.url());
    out.is_key_replaceable = client.renews_token();
    if (const auto after = parse_number(reply->field("retry-after")))
      out.retry_after = std::chrono::seconds(std::min(*after, retry_after_max_s));
  } else if (read_success(document, outgoing, out)) {
    out.status.code = reply->status;
    out.is_fifo = reply->field("burrow-groups") == "fifo";
    out.max_claims = parse_number(reply->field("burrow-max-claims")).value_or(0);
    for (auto& message : out.messages) {
      message.keeps_reports = !reply->field("burrow-keep-finished").empty();
      message.is_named = !reply->field("burrow-worker").empty();
    }
  } else {
    out.status.text = fmt::format("the response from {} is not that of a Burrow node", client.url());
  }
  return out;
}

} // namespace burrow::work
