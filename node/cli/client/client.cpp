#include "node/cli/client/client.hpp"

#include "actors/text/json_document.hpp"
#include "actors/text/percent.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/client/keys.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <thread>

namespace burrow {
namespace {

/// "ACCOUNT/QUEUE: " for a request about settings or a schedule, because `apply` changes those of many queues.
std::string warning_subject(std::string_view target) {
  constexpr std::string_view root = "/v1.0/";
  constexpr std::string_view schedules = "/~schedules/";
  if (!target.starts_with(root)) return {};
  const auto path = target.substr(0, target.find('?')).substr(root.size());
  if (path.ends_with("/~settings")) return percent_decoded_leniently(path.substr(0, path.rfind('/'))) + ": ";
  const auto end = path.find(schedules);
  if (end == std::string_view::npos) return {};
  const auto name = path.substr(end + schedules.size());
  return percent_decoded_leniently(
      fmt::format("{}, schedule {}: ", path.substr(0, end), name.substr(0, name.find('/'))));
}

/// Each is printed once, because a command may send thousands of similar requests.
void print_warnings(const http_reply& reply, std::string_view target) {
  constexpr std::size_t printed_max = 100;
  thread_local std::set<std::string> printed;
  for (const auto& [name, value] : reply.fields) {
    if (name != "burrow-warning" || printed.size() == printed_max) continue;
    const auto text = one_line(warning_subject(target) + value.substr(value.find(' ') + 1), 1000);
    if (!printed.insert(text).second) continue;
    fmt::print(stderr, "warning: {}\n", text);
    if (printed.size() == printed_max) fmt::print(stderr, "warning: further warnings are not shown\n");
  }
}

/// Tells a success from a redirect or a login page, also for callers that do not read the body.
bool is_success_of_node(const http_reply& reply) {
  if (reply.status >= 300) return false;
  if (reply.body.empty()) return reply.status != 200 || !reply.field("x-request-id").empty();
  return reply.body.starts_with('{') || reply.body.starts_with('[');
}

/// Whether a 404 is about the route, and not about a queue or message.
bool is_unknown_path(const http_reply& reply) {
  const auto type = problem_type_of(reply);
  return type == "/problems/not-found" || (type == "-" && reply.field("x-request-id").empty());
}

bool reports_spare_requests(const http_reply& reply) {
  constexpr std::uint64_t reserved_requests = 100;
  constexpr std::string_view prefix = R"("requests";r=)";
  auto allowance = reply.field("ratelimit");
  if (!allowance.starts_with(prefix)) return true;
  allowance.remove_prefix(prefix.size());
  return parse_number(allowance.substr(0, allowance.find(';'))).value_or(0) > reserved_requests;
}

std::string json_request_body(const cli_json& body) {
  try {
    return body.dump();
  } catch (const cli_json::type_error&) {
    throw cli_failure(exit_usage, "an argument or input is not UTF-8; if it is Windows-1252 or Latin-1, convert it");
  }
}

/// Empty after the last page. The admin API has the member `next`. The native API has a link, of which only the query
/// is used, because a proxy may serve the node under another path.
std::string next_page_target(const std::string& first, const http_reply& reply, const cli_json& page) {
  if (page.contains("next") && page.at("next").is_string())
    return with_query(first, {{"after", text_of(page, "next")}});
  const auto link = reply.field("link");
  const auto query = link.find('?');
  if (query == std::string_view::npos || link.find(R"(rel="next")") == std::string_view::npos) return {};
  return first.substr(0, first.find('?')).append(link.substr(query, link.find('>', query) - query));
}

} // namespace

cli_client::cli_client(const cli_context& context)
    : cli_client(client_of(context, endpoint_of(context), context.timeout_s), context.timeout_s) {}

http_reply cli_client::send(std::string_view method, const std::string& target, request_options options) {
  const auto json = options.json.is_null() ? "" : json_request_body(options.json);
  if (!json.empty()) {
    options.body = json;
    if (std::ranges::none_of(options.headers, [](const auto& header) { return header.first == "Content-Type"; }))
      options.headers.emplace_back("Content-Type", "application/json");
  }
  auto reply = send_with_retries(method, target, options);
  print_warnings(reply, target);
  has_spare_requests_ = reports_spare_requests(reply);
  if (reply.status < 400) {
    if (!is_success_of_node(reply)) throw foreign_response(reply);
    return reply;
  }
  if (reply.status == 404 && target.starts_with("/v1.0") && is_unknown_path(reply)) {
    if (client_.has_prefix())
      throw cli_failure(exit_usage, "{} does not serve this request; check the endpoint's path", client_.url())
          .caused_by(404);
    if (problem_type_of(reply) == "-") throw failure_of(reply); // another server's 404 does not mean "empty"
  }
  if (std::ranges::count(options.expected, reply.status) == 0) throw failure_of(reply);
  return reply;
}

cli_json cli_client::get(const std::string& target, json_shape shape) { return json_of(send("GET", target), shape); }

void cli_client::each_page(const std::string& target, json_shape shape,
                           const std::function<bool(const cli_json&)>& visit) {
  for (auto next = target; !next.empty();) {
    const auto reply = send("GET", next);
    const auto page = json_of(reply, shape);
    if (!visit(page)) return;
    next = next_page_target(target, reply, page);
  }
}

http_reply cli_client::send_with_retries(std::string_view method, const std::string& target,
                                         const request_options& options) {
  std::fflush(stdout); // the user gets a plan, or the messages to be acknowledged, before the request takes effect
  const auto attempt = [&] {
    return client_.call(method, target, options.body, options.headers, timeout_s_ + options.wait_s);
  };
  const auto retry_until = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  auto reply = attempt();
  for (auto delay = retry_delay(reply); delay && std::chrono::steady_clock::now() < retry_until;
       delay = retry_delay(reply)) {
    std::this_thread::sleep_for(std::chrono::seconds(*delay));
    reply = attempt();
  }
  reached_ = reached_ || reply.ok();
  return or_fail(std::move(reply), [](const error& why) {
    const char* const hint = why.cause == error_cause::not_connected
                                 ? ". Start a node with burrow serve, or select another with --endpoint URL"
                                 : "";
    return cli_failure(why == errc::unavailable || why == errc::timed_out ? exit_unreachable : exit_failed,
                       why.context + hint);
  });
}

std::optional<std::uint64_t> cli_client::retry_delay(const result<http_reply>& reply) const {
  const bool unknown =
      reply ? reply->status == 504 : reached_ && (reply.code() == errc::unavailable || reply.code() == errc::timed_out);
  if (unknown && retries_ == retries::all) return 1;
  if (!reply && retries_ == retries::startup && reply.error().cause == error_cause::not_connected) return 1;
  if (!reply || retries_ == retries::none || (reply->status != 429 && reply->status != 503)) return std::nullopt;
  // `unavailable` lasts until an operator acts, unless it comes from a node that is starting.
  const auto problem = parse_json(reply->body);
  if (text_of(problem, "type") == "/problems/unavailable" && !problem.contains("reasons")) return std::nullopt;
  const auto after = parse_number(reply->field("retry-after"));
  return after ? std::optional{std::clamp<std::uint64_t>(*after, 1, 60)} : std::nullopt;
}

std::string with_query(std::string target, const http_client::fields& parameters) {
  for (const auto& [name, value] : parameters)
    if (!value.empty())
      target += fmt::format("{}{}={}", target.find('?') == std::string::npos ? '?' : '&', name, url_segment(value));
  return target;
}

} // namespace burrow
