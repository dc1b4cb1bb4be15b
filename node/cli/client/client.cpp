#include "node/cli/client/client.hpp"

#include "actors/text/json_document.hpp"
#include "actors/text/percent.hpp"
#include "node/base/text.hpp"
#include "node/cli/client/endpoints.hpp"
#include "node/cli/client/keys.hpp"

#include <algorithm>
#include <chrono>
#include <mutex>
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
  static std::mutex mutex;
  static std::set<std::string> printed;
  const std::scoped_lock lock{mutex};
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

cli_failure connection_failure(const error& why) {
  const char* const hint = why.cause == error_cause::not_connected
                               ? ". Start a node with burrow serve, or select another with --endpoint URL"
                               : "";
  return {why == errc::unavailable || why == errc::timed_out ? exit_unreachable : exit_failed, why.context + hint};
}

bool is_expected(const http_reply& reply, const request_options& options) {
  return std::ranges::count(options.expected, reply.status) > 0;
}

/// Even a caller that expects such a response gets it only after the retries.
bool may_be_temporary(const http_reply& reply) { return reply.status == 429 || reply.status >= 502; }

std::optional<std::chrono::seconds> retry_after_of(const http_reply& reply) {
  if (reply.status != 429 && reply.status != 503) return std::nullopt;
  // `unavailable` lasts until an operator acts, unless it comes from a node that is starting.
  const auto problem = parse_json(reply.body);
  if (text_of(problem, "type") == "/problems/unavailable" && !problem.contains("reasons")) return std::nullopt;
  const auto after = parse_number(reply.field("retry-after"));
  if (!after) return std::nullopt;
  return std::chrono::seconds(std::clamp<std::uint64_t>(*after, 1, 60));
}

} // namespace

cli_client::cli_client(const cli_context& context)
    : context_(with_fixed_endpoints(context))
    , endpoint_(endpoint_of(*context_))
    , client_(std::make_unique<http_client>(client_of(*context_, endpoint_, context.timeout_s)))
    , has_other_endpoints_(split_endpoints(context_->endpoint).size() > 1)
    , had_credential_(client_->has_credential())
    , timeout_s_(context.timeout_s) {}

std::optional<cli_client> cli_client::with_new_connection() const try {
  if (!context_) return std::nullopt;
  cli_client other(client_of(*context_, endpoint_, timeout_s_), timeout_s_);
  other.context_ = context_;
  other.endpoint_ = endpoint_;
  other.retry(policy_, deadline_);
  other.has_other_endpoints_ = has_other_endpoints_;
  other.had_credential_ = had_credential_;
  other.reached_ = reached_;
  other.has_succeeded_ = has_succeeded_;
  return other;
} catch (const cli_failure&) {
  return std::nullopt;
}

http_reply cli_client::send(std::string_view method, const std::string& target, request_options options) {
  const auto json = options.json.is_null() ? "" : json_request_body(options.json);
  if (!json.empty()) {
    options.body = json;
    if (std::ranges::none_of(options.headers, [](const auto& header) { return header.first == "Content-Type"; }))
      options.headers.emplace_back("Content-Type", "application/json");
  }
  std::fflush(stdout); // the user gets a plan, or the messages to be acknowledged, before the request takes effect
  return send_with_retries(method, target, options);
}

cli_json cli_client::get(const std::string& target, json_shape shape) {
  cli_json body;
  send("GET", target, {.read = [&](const http_reply& reply) { body = json_of(reply, shape); }});
  return body;
}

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
  const bool warns = warns_of_retries(policy_) && context_ && !context_->quiet;
  const auto started = clock::now();
  may_have_repeated_ = false;
  for (attempts_ = 1;; ++attempts_) {
    auto reply = client_->call(method, target, options.body, options.headers, attempt_timeout_s() + options.wait_s);
    try {
      if (!reply) throw connection_failure(reply.error());
      reached_ = true;
      has_spare_requests_ = reports_spare_requests(*reply);
      print_warnings(*reply, target);
      check_response(*reply, target, options);
      if (options.read) options.read(*reply);
      has_succeeded_ = true;
      if (warns && has_retried()) fmt::print(stderr, "reconnected to {}\n", client_->url());
      return std::move(*reply);
    } catch (const cli_failure& failure) {
      const failed_attempt attempt{.failure = failure,
                                   .number = attempts_,
                                   .elapsed = clock::now() - started,
                                   .retry_after = reply ? retry_after_of(*reply) : std::nullopt,
                                   .is_read = method == "GET",
                                   .is_unsent = !reply && reply.error().cause == error_cause::not_connected,
                                   .has_reached_node = reached_,
                                   .has_succeeded = has_succeeded_,
                                   .has_path_prefix = client_->has_prefix(),
                                   .has_other_endpoints = has_other_endpoints_};
      const auto pause = retry_pause(policy_, attempt);
      if (!pause || clock::now() >= deadline_) {
        if (reply && may_be_temporary(*reply) && is_expected(*reply, options)) return std::move(*reply);
        throw;
      }
      may_have_repeated_ = may_have_repeated_ || may_have_taken_effect(attempt);
      if (warns && !has_retried()) fmt::print(stderr, "warning: retrying after this error: {}\n", failure.what());
      std::this_thread::sleep_until(std::min(clock::now() + *pause, deadline_));
      if (failure.http_status != 429) reconnect();
    }
  }
}

void cli_client::check_response(const http_reply& reply, const std::string& target,
                                const request_options& options) const {
  if (reply.status < 400) {
    if (!is_success_of_node(reply)) throw foreign_response(reply);
    return;
  }
  // An operator.key is valid only on its own node, so for its user the outage continues.
  if (reply.status == 401 && had_credential_ && !client_->has_credential())
    throw cli_failure(exit_unreachable, "the key's node is unavailable, and there is no key for {}", client_->url());
  if (reply.status == 404 && target.starts_with("/v1.0") && is_unknown_path(reply)) {
    if (client_->has_prefix())
      throw cli_failure(exit_usage, "{} does not serve this request; check the endpoint's path", client_->url())
          .caused_by(404);
    if (problem_type_of(reply) == "-") throw failure_of(reply); // another server's 404 does not mean "empty"
  }
  if (may_be_temporary(reply) || !is_expected(reply, options)) throw failure_of(reply);
}

double cli_client::attempt_timeout_s() const {
  constexpr double last_response_s = 5;
  const std::chrono::duration<double> left = deadline_ - clock::now();
  return std::min(timeout_s_, std::max(left.count(), last_response_s));
}

void cli_client::reconnect() {
  if (!context_) return;
  try {
    if (has_other_endpoints_) endpoint_ = endpoint_of(*context_);
    client_ = std::make_unique<http_client>(client_of(*context_, endpoint_, timeout_s_));
  } catch (const cli_failure& failure) {
    // A key or certificate file has become unreadable. The previous client has its contents.
    if (!has_retried()) fmt::print(stderr, "warning: staying with {}: {}\n", client_->url(), failure.what());
  }
}

std::string with_query(std::string target, const http_client::fields& parameters) {
  for (const auto& [name, value] : parameters)
    if (!value.empty())
      target += fmt::format("{}{}={}", target.find('?') == std::string::npos ? '?' : '&', name, url_segment(value));
  return target;
}

} // namespace burrow
