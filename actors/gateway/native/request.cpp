#include "actors/gateway/native/request.hpp"

#include "actors/gateway/api/unread_input.hpp"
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

/// The parameters that a request may have although it does not read them.
parameter_set tolerated_parameters(const request& r, place_kind place) {
  // Clients add one query to all their reads, and a read changes nothing.
  if (is_safe(r.http.method))
    return ~parameter_set{with_name | with_role | with_id | with_state | with_group | with_run_now};
  if (r.query.has_take) return with_on_empty; // its response is always that of on_empty=200
  const bool is_classic = place == place_kind::service || place == place_kind::account || place == place_kind::queue ||
                          place == place_kind::message;
  return is_classic ? classic_parameters : 0;
}

strictness strictness_of(const request& r) {
  if (r.prefers("handling=strict")) return strictness::all;
  if (r.with.options.unknown_parameters) return strictness::none;
  // A change that ignored a misspelt limit would apply to everything.
  return is_safe(r.http.method) ? strictness::misspelt : strictness::all;
}

std::optional<problem> read_query(request& r, place_kind place, parameter_set known) {
  if ((known & with_take) != 0) {
    if (auto invalid = read_parameters(r.http.query, {with_take}, r.query)) return invalid;
    if (!r.query.has_take) known = with_take; // a worker that stops changes only `take`
  }
  const parameter_rule rule{known, strictness_of(r), tolerated_parameters(r, place)};
  if (auto invalid = read_parameters(r.http.query, rule, r.query)) return invalid;
  if (r.query.at && queue::is_too_far_ahead(*r.query.at, r.http.received)) return bad_parameter("at", due_time_rule);
  return std::nullopt;
}

/// A change that ignored a receipt, or took an empty one for none, would affect messages that another worker holds.
std::optional<problem> check_receipt(const request& r, const native_method& row) {
  if (r.query.receipt == "") return bad_parameter("receipt", empty_receipt_rule);
  const bool is_read = (row.fields & in_receipt) != 0 || row.body_form == media::bytes;
  std::optional<problem> refused;
  r.http.each_line("burrow-receipt", [&](std::string_view value) {
    if (is_read && !value.empty()) return;
    refused =
        refused_part(request_part::header, "Burrow-Receipt",
                     is_read ? empty_receipt_rule : "applies to one message; add the id of that message to the path.");
  });
  return refused;
}

/// What the sender of a body that is not read probably wants.
std::string_view remedy_for_body(http_method method, place_kind place) {
  if (place == place_kind::retry_jobs || place == place_kind::retry_group)
    return "To retry chosen jobs, use /admin/v1/messages/retry.";
  if (place == place_kind::queue && method == http_method::post)
    return "To send a message, POST it to ~raw below the queue.";
  if (place == place_kind::queue && method == http_method::delete_)
    return "To delete messages by id, POST them to ~ack.";
  if (place == place_kind::message && method == http_method::post)
    return "To store a message, use PUT. Send ttl and hide as query parameters.";
  return "Remove it, and send any options as query parameters.";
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

std::optional<problem> read_request(request& r, place_kind place, const native_method& row) {
  if (auto invalid = read_query(r, place, row.parameters)) return invalid;
  if (row.body_form == media::none && !is_blank_body(r.http.body))
    return invalid_request("This request takes no body. " + std::string{remedy_for_body(r.http.method, place)});
  if (is_safe(r.http.method)) return std::nullopt;
  const bool changes_many = place == place_kind::service || place == place_kind::account ||
                            place == place_kind::queue || place == place_kind::retry_jobs;
  if (changes_many && !r.http.field("burrow-group").empty())
    return refused_part(request_part::header, "Burrow-Group",
                        "selects nothing, so this request would affect every group; remove it.");
  return check_receipt(r, row);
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
