#include "actors/gateway/native/request.hpp"

#include "actors/text/json_syntax.hpp"
#include "actors/text/percent.hpp"
#include "cluster/queue/types/retention.hpp"

namespace burrow {

http_response refusal_response(problem why, const http_request& http) {
  if (why.type == problem_type::invalid_json) why.detail = with_syntax_error(std::move(why.detail), http.body);
  return problem_response(http, why);
}

} // namespace burrow

namespace burrow::native {
namespace {

/// A DELETE of many messages that ignored a selection would delete more than the client selected.
std::optional<problem> ignored_selection(const http_request& http, parameter_set known) {
  parameters ignored;
  if (auto invalid = read_parameters(http.query, {(with_prefix | with_match_meta | with_receipt) & ~known}, ignored))
    return invalid;
  const char* detail = nullptr;
  if (!ignored.prefix.empty())
    detail = "`prefix` selects accounts and queues in their lists, and does not apply to this DELETE.";
  else if (!ignored.match_meta.empty())
    detail = "`match_meta` selects the messages of one queue, and does not apply to this DELETE.";
  else if (ignored.receipt || !http.field("burrow-receipt").empty())
    detail = "A receipt applies to one message. Add the id of that message to the path.";
  if (detail == nullptr) return std::nullopt;
  return problem{problem_type::invalid_parameter, detail, {}};
}

/// A change that ignored `at` or `if_claimed` would take or delete at once what the client meant for later.
std::optional<problem> ignored_timing(const http_request& http, parameter_set known) {
  const auto is_ignored = [&](parameter_set bit, std::string_view text) {
    if ((known & bit) != 0 || http.query.find(text) == std::string_view::npos) return false;
    parameters ignored;
    return read_parameters(http.query, {bit}, ignored).has_value() || ignored.at || ignored.waits_if_claimed;
  };
  if (is_ignored(with_at, "at="))
    return bad_parameter("at", "applies only to an insert, and to a POST on one message.");
  if (is_ignored(with_if_claimed, "if_claimed=")) return bad_parameter("if_claimed", "applies only to an insert.");
  return std::nullopt;
}

std::string_view media_type_of(std::string_view content_type) {
  content_type = content_type.substr(0, content_type.find(';'));
  return content_type.substr(0, content_type.find_last_not_of(" \t") + 1);
}

} // namespace

http_response request::failure_response(const error& why, const http_request& /*http*/) const {
  return problem_response(http, problem_from(why));
}

void request::add_headers(http_response& response, const operation_result& last) const {
  add_warnings(response);
  response.fields.emplace_back("Burrow-Zone", last.zone.empty() ? with.options.zone : last.zone);
}

void request::add_warnings(http_response& response) const {
  for (const auto& [code, text] : warnings) add_warning(response, code, text);
  if (query.ignored.empty()) return;
  const auto name = percent_encoded(query.ignored.substr(0, 64));
  add_warning(response, warning_code::ignored_parameter,
              "Parameter " + name + " does not apply to this request, and was ignored.");
}

bool request::has_json_type() const {
  const auto type = http.field("content-type");
  if (type.empty() || is_json(type)) return true;
  return http.method == http_method::patch && equal_ignoring_case(media_type_of(type), "application/merge-patch+json");
}

std::optional<problem> read_query(request& r, parameter_set known) {
  if ((known & with_take) != 0) {
    if (auto invalid = read_parameters(r.http.query, {with_take}, r.query)) return invalid;
    if (!r.query.take) known = with_take; // the parameters of a claim are then ignored, whatever their values
  }
  const bool is_change = !is_safe(r.http.method);
  // A change that ignored a misspelt limit would apply to everything.
  const bool is_strict = (is_change && !r.with.options.unknown_parameters) || r.prefers("handling=strict");
  const bool is_for_one_message = (known & with_receipt) != 0;
  if (is_strict && r.http.method == http_method::delete_ && !is_for_one_message)
    if (auto ignored = ignored_selection(r.http, known)) return ignored;
  if (is_strict && is_change)
    if (auto ignored = ignored_timing(r.http, known)) return ignored;
  if (auto invalid = read_parameters(r.http.query, {known, is_strict}, r.query)) return invalid;
  if (r.query.at && queue::is_too_far_ahead(*r.query.at, r.http.received)) return bad_parameter("at", due_time_rule);
  return std::nullopt;
}

bool is_json(std::string_view content_type) {
  return equal_ignoring_case(media_type_of(content_type), "application/json");
}

http_response empty_response(int status) {
  constexpr std::size_t usual_headers_max = 8;
  http_response response;
  response.status = status;
  response.fields.reserve(usual_headers_max);
  return response;
}

http_response json_response(int status, std::string body) {
  http_response response = empty_response(status);
  response.fields.emplace_back("Content-Type", "application/json");
  response.body = std::move(body);
  return response;
}

http_response uncached_json(int status, std::string body) {
  http_response response = json_response(status, std::move(body));
  response.fields.emplace_back("Cache-Control", "no-store");
  return response;
}

http_response with_durability(http_response response) {
  if (response.status < 300) response.fields.emplace_back("Burrow-Durability", "quorum");
  return response;
}

void add_replayed(http_response& response) { response.fields.emplace_back("Idempotency-Replayed", "true"); }

void add_keep_finished(http_response& response, std::uint32_t seconds) {
  if (seconds > 0) response.fields.emplace_back("Burrow-Keep-Finished", std::to_string(seconds));
}

void add_next_link(http_response& response, const http_request& http, std::string_view cursor) {
  std::string link = '<' + http.public_path() + '?';
  std::string_view query = http.query;
  while (!query.empty()) {
    const auto end = query.find('&');
    const auto pair = query.substr(0, end);
    query.remove_prefix(end == std::string_view::npos ? query.size() : end + 1);
    const bool replaced = pair.starts_with("cursor=") || pair.starts_with("marker=");
    if (pair.empty() || replaced || pair.find('>') != pair.npos) continue;
    link.append(pair).append("&");
  }
  link.append("cursor=").append(cursor).append(">; rel=\"next\"");
  response.fields.emplace_back("Link", std::move(link));
}

} // namespace burrow::native
