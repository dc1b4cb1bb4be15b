#include "node/cli/client/response.hpp"

#include "actors/text/base64.hpp"
#include "actors/text/json_document.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/keys.hpp"

#include <set>

namespace burrow {
namespace {

/// Such a 503 is not an outage, and waiting does not end it.
bool needs_finalized_upgrade(const cli_json& problem) {
  return text_of(problem, "type") == "/problems/unavailable" && problem.contains("upgrade_pending");
}

int exit_code_for_status(int status) {
  switch (status) {
  case 400:
  case 405:
  case 413:
  case 414:
  case 415:
  case 422:
  case 431: return exit_usage;
  case 401:
  case 403: return exit_not_allowed;
  case 404: return exit_not_found;
  case 409:
  case 412:
  case 428: return exit_refused;
  case 429: return exit_limited;
  case 408:
  case 503:
  case 504: return exit_unreachable;
  default: return exit_failed;
  }
}

/// Empty unless the member is a string. Another server's error may have any JSON.
std::string problem_member(const cli_json& problem, const char* key) {
  return problem.contains(key) && problem.at(key).is_string() ? text_of(problem, key) : std::string{};
}

std::string explain(const http_reply& reply) {
  const auto problem = parse_json(reply.body);
  if (!problem.is_object()) return fmt::format("the node responded with status {}", reply.status);
  if (needs_finalized_upgrade(problem)) return one_line(text_of(problem, "detail"), 400);
  if (text_of(problem, "type") == "/problems/no-cluster" && problem.contains("detail")) // it repeats the title
    return one_line(text_of(problem, "detail"), 400);
  auto text = problem_member(problem, "title");
  if (text.empty()) text = fmt::format("the node responded with status {}", reply.status);
  const auto detail = problem_member(problem, "detail");
  if (!detail.empty() && detail != text) text += ": " + detail;
  std::set<std::string> shown{detail};
  if (problem.contains("errors") && problem.at("errors").is_array())
    for (const auto& one : problem.at("errors"))
      if (const auto reason = problem_member(one, "detail"); !reason.empty() && shown.insert(reason).second)
        text += fmt::format("{} {}: {}", text.back() == '.' ? "" : ":", problem_member(one, "pointer"), reason);
  text = one_line(text, 400);
  const auto add_sentence = [&](const std::string& sentence) {
    text += (text.ends_with('.') || text.ends_with('?') ? "" : ".") + sentence;
  };
  const auto type = text_of(problem, "type");
  // We ask only for what there is: this is a listener for clients, or no Burrow.
  if (type == "/problems/not-found") add_sentence(" Use the admin port: --endpoint http://HOST:PORT");
  if (type == "/problems/subscription-exists")
    add_sentence(fmt::format(" Its id is {}.", one_line(text_of(problem, "id"), 40)));
  if (type == "/problems/queue-paused") add_sentence(" To resume it, use burrow queue resume.");
  if (const auto after = reply.field("retry-after"); !after.empty())
    add_sentence(fmt::format(" Try again in {} s.", after));
  if (reply.status == 401) add_sentence(key_hint());
  if (reply.status == 504) add_sentence(" The request may have taken effect; check before you retry.");
  return text;
}

} // namespace

cli_json json_of(const http_reply& reply, json_shape shape) {
  auto parsed = parse_json(reply.body);
  if (shape == json_array ? !parsed.is_array() : !parsed.contains(std::string(shape))) throw foreign_response(reply);
  return parsed;
}

cli_failure failure_of(const http_reply& reply) {
  return cli_failure(is_upgrade_refusal(reply) ? exit_refused : exit_code_for_status(reply.status), explain(reply))
      .caused_by(reply.status);
}

cli_failure foreign_response(const http_reply& reply) {
  return cli_failure(exit_failed,
                     "the response (status {}) is not the expected JSON; check that the endpoint is a Burrow node",
                     reply.status)
      .caused_by(reply.status);
}

std::string problem_type_of(const http_reply& reply) { return text_of(parse_json(reply.body), "type"); }

std::uint64_t message_count(const cli_json& counts) {
  return count_in(counts, "visible") + count_in(counts, "delayed") + count_in(counts, "claimed");
}

bool is_upgrade_refusal(const http_reply& reply) { return needs_finalized_upgrade(parse_json(reply.body)); }

std::uint64_t count_in(const cli_json& from, const char* key) {
  const auto found = from.find(key);
  return found != from.end() && found->is_number() ? found->get<std::uint64_t>() : 0;
}

std::string text_of(const cli_json& from, const char* key) {
  const auto at = from.find(key);
  return at != from.end() && at->is_string() ? at->get<std::string>() : std::string("-");
}

std::string number_of(const cli_json& from, const char* key) {
  const auto at = from.find(key);
  return at != from.end() && at->is_number() ? fmt::format("{}", at->get<std::uint64_t>()) : std::string("-");
}

std::string body_of(const cli_json& message) {
  auto text = message.value("body", "");
  if (message.value("body_encoding", "") != "base64") return text;
  return base64_decoded(text).value_or(text);
}

} // namespace burrow
