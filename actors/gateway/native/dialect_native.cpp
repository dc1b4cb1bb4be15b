#include "actors/gateway/native/dialect_native.hpp"

#include "actors/common/http_limits.hpp"
#include "actors/gateway/native/etags.hpp"
#include "actors/gateway/native/settings_json.hpp"
#include "actors/gateway/native/target_path.hpp"
#include "actors/text/json_scan.hpp"
#include "actors/text/json_syntax.hpp"
#include "cluster/queue/types/queue_limits.hpp"
#include "cluster/queue/types/retention.hpp"

namespace burrow {
namespace {

using native::target_path;

/// Whether If-Match lets a change of this kind begin. Messages, settings and schedules have strong ETags, which the
/// queue compares; nothing else has, a queue's being weak, and behind ~messages nothing is there before.
bool may_match(const http_request& request, place_kind kind) {
  const bool has_strong_etag =
      kind == place_kind::message || kind == place_kind::settings || kind == place_kind::schedule;
  if (is_safe(request.method) || has_strong_etag) return true;
  const named_tags wanted(request, "if-match");
  return !wanted.given || (wanted.any && kind != place_kind::messages && kind != place_kind::raw);
}

/// Whether the body is a JSON document that the dialect parses. Any other body is a message and keeps its bytes.
bool has_json_document(const http_request& request, const native_method& method) {
  if (method.body_form == media::batch) return native::is_json(request.field("content-type"));
  return method.body_form == media::json || method.body_form == media::json_or_empty ||
         method.body_form == media::merge_patch;
}

/// Sets `metric` if the request has a row in the route table.
step first_native_step(native::request& r, std::string_view& metric) {
  auto target = target_path::of(r.http.path);
  if (!target.bad_name.empty()) return native::refusal(problem_type::invalid_name, std::string{target.bad_name});
  if (target.kind == place_kind::nowhere) return native::refusal(problem_type::not_found);
  const native_route& route = route_of(target.kind);
  const native_method* const row = route.find(r.http.method);
  if (row == nullptr) {
    auto response = problem_response(r.http, native::refusal(problem_type::method_not_allowed));
    response.fields.emplace_back("Allow", route.allowed());
    return response;
  }
  metric = route.metric;
  r.queue = std::move(target.queue);
  r.id = std::move(target.id);
  if (r.http.body.starts_with(utf8_bom) && has_json_document(r.http, *row)) r.http.body.erase(0, utf8_bom.size());
  if (auto invalid = read_request(r, target.kind, *row)) return std::move(*invalid);
  if (may_match(r.http, target.kind)) return row->handle(r);
  // Any other mistake is reported before a failed precondition (RFC 9110 section 13.2.1).
  if (step first = row->handle(r); first.failure || first.refuse) return first;
  r.warnings.clear(); // they describe a request that is carried out
  return native::refusal(problem_type::etag_mismatch,
                         "If-Match cannot be used here, because the target of this request has no ETag.");
}

native::tools tools_under(std::uint16_t version, native_options options) {
  options.defaults = queue::defaults_under(version, options.defaults);
  options.subscriptions.defaults = queue::defaults_under(version, options.subscriptions.defaults);
  return {version, options, sealer{options.seal_keys, options.account_life}, settings_tag(options.defaults, version)};
}

} // namespace

native_dialect::native_dialect(const native_options& options)
    : tools_(tools_under(queue::version_supported, options))
    , tools_before_finalization_(tools_under(queue::version_oldest_served, options)) {}

const native::tools& native_dialect::tools_in_force() const {
  const auto& version = tools_.options.machine_version;
  return !version || version() >= queue::version_supported ? tools_ : tools_before_finalization_;
}

std::shared_ptr<const dialect_description> describe_native(native_settings own) {
  auto out = std::make_shared<dialect_description>();
  out->name = "http";
  out->create = [own](const dialect_environment& node) {
    return std::make_unique<native_dialect>(
        native_options{.zone = node.zone,
                       .seal_keys = node.seal_keys,
                       .defaults = node.defaults,
                       .public_metrics = node.public_metrics,
                       .dedupe = node.dedupe,
                       .unknown_parameters = own.unknown_parameters,
                       .identity = node.keys,
                       .account_life = node.account_life,
                       .rates = node.rates,
                       .waiters_max = node.waiters_max,
                       .partial_redrives = node.partial_redrives,
                       .subscriptions = {node.webhooks, node.defaults, node.subscriptions_max},
                       .machine_version = node.machine_version,
                       .schedules_max = node.schedules_max});
  };
  for (const auto& route : native_routes()) out->routes.push_back(route.metric);
  out->reserved_paths = {"/v1.0", "/problems", "/openapi.json"};
  out->serves_dashboard = true;
  return out;
}

std::string_view native_dialect::account_of(const http_request& head) const {
  const auto from = head.path.find('/', 1);
  if (from == std::string_view::npos) return {};
  return head.path.substr(from + 1, head.path.find('/', from + 1) - from - 1);
}

identity::demand native_dialect::demand_of(const http_request& head) const {
  auto at = target_path::of(head.path);
  identity::demand out;
  // What the connection answers itself is in the table, too.
  for (const auto& route : native_routes())
    if (at.kind == place_kind::nowhere && at.bad_name.empty() && route.path == head.path) at.kind = route.kind;
  if (at.kind == place_kind::nowhere || !at.bad_name.empty()) return out; // refused to everybody alike, but strangers
  const auto* const method = route_of(at.kind).find(head.method);
  if (method == nullptr) return out;
  out.need = method->need;
  out.account = std::move(at.queue.tenant);
  out.queue = std::move(at.queue.queue);
  out.of_all = at.kind == place_kind::account && !is_safe(head.method);
  return out;
}

rate_class native_dialect::rate_class_of(const http_request& head) const {
  if (head.method != http_method::post && head.method != http_method::delete_) return rate_class::ordinary;
  const place_kind kind = target_path::of(head.path).kind;
  if (kind == place_kind::extend) return rate_class::settles;
  if (kind != place_kind::message && kind != place_kind::ack && kind != place_kind::settle) return rate_class::ordinary;
  parameters query;
  if (read_parameters(head.query,
                      {kind == place_kind::message ? parameter_set{with_detail | with_hide} : parameter_set{with_take}},
                      query) ||
      query.detail.value_or(detail_level::none) >= detail_level::body)
    return rate_class::ordinary;
  if (kind == place_kind::message && head.method == http_method::post && !query.hide) return rate_class::ordinary;
  if (!query.take) return rate_class::settles;
  // A poll with an empty list is only a take.
  constexpr std::string_view shortest = R"({"messages":[{"id":"a"}]})";
  const bool is_poll = whole_number(head.field("content-length"), 0, std::ssize(shortest) - 1).has_value();
  return is_poll ? rate_class::ordinary : rate_class::settles_and_claims;
}

body_rule native_dialect::body_limit(const http_request& head) const {
  // Each byte of a message may be written as an escape of six.
  if (head.path.find("schedules/") != std::string_view::npos && target_path::of(head.path).kind == place_kind::schedule)
    return {8 * queue::schedule_body_bytes_max, problem_type::request_too_large};
  if (head.path.ends_with("/~settings")) {
    // A PUT can carry dialect_data. Its values are often JSON themselves, so their quotes are escaped.
    const std::size_t dialect_data = head.method == http_method::put ? 2 * queue::properties_bytes_max : 0;
    return {limits::settings_bytes_max + dialect_data, problem_type::request_too_large};
  }
  if (head.method != http_method::put && head.path.find("/~subscriptions") != std::string_view::npos)
    return {limits::settings_bytes_max, problem_type::request_too_large};
  const bool raw = head.path.ends_with("/~messages") ? !native::is_json(head.field("content-type"))
                                                     : head.method == http_method::put || head.path.ends_with("/~raw");
  if (!raw) return {limits::http_json_bytes_max, problem_type::request_too_large};
  // What a queue's settings say counts only for a body that is larger than what any queue takes: so only such a one is
  // held up to ask. One that is over a lower bound of its queue is refused when it is put.
  return {tools_.options.defaults.body_bytes_max, problem_type::body_too_large, limits::body_bytes_max};
}

plan native_dialect::ask_body_limit(const http_request& head) const {
  const auto at = target_path::of(head.path);
  plan out;
  if (at.kind != place_kind::message && at.kind != place_kind::messages && at.kind != place_kind::raw) return out;
  out.operation = make_operation(at.queue, queue::get_settings{});
  return out;
}

result<std::size_t> native_dialect::body_limit_by(const operation_result& answer) const {
  if (const auto* settings = std::get_if<queue::settings_answer>(&answer.what))
    return std::size_t{settings->value.rules.max_body.value_or(tools_.options.defaults.body_bytes_max)};
  const auto* failed = answer.failed();
  return failed != nullptr ? *failed : error{errc::unavailable};
}

plan native_dialect::begin(http_request& request) const {
  auto context = std::make_unique<native::request>(tools_in_force(), request);
  native::request& r = *context;
  plan planned;
  planned.start(std::move(context), first_native_step(r, planned.route), request);
  planned.next_events = std::move(r.next_events);
  if (planned.response) {
    r.add_warnings(*planned.response);
    // With authentication on, a route that needs no key reveals nothing about the node.
    const bool is_public = tools_.options.identity && demand_of(request).need == identity::right::open;
    if (!is_public) planned.response->fields.emplace_back("Burrow-Zone", tools_.options.zone);
  }
  return planned;
}

} // namespace burrow
