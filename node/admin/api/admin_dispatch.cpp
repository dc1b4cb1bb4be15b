#include "node/admin/api/admin_dispatch.hpp"

#include "actors/gateway/access/gate.hpp"
#include "actors/gateway/api/unread_input.hpp"
#include "actors/text/json_document.hpp"
#include "actors/text/json_syntax.hpp"
#include "node/admin/api/admin_context.hpp"
#include "node/admin/api/admin_openapi.hpp"
#include "node/admin/api/audited_command.hpp"
#include "node/admin/common/admin_json.hpp"
#include "node/base/node_process.hpp"
#include "node/base/text.hpp"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>

namespace burrow {
namespace {

using rejection = std::optional<http_response>;

rejection check_key(const admin_context& admin, const admin_call& call) {
  const auto& request = call.request;
  // An empty account selects all accounts in the views, so only what is open to everyone is served without one.
  const bool is_open = call.route != nullptr && call.route->tenant_need == identity::right::open;
  const bool lacks_tenant = request.viewer && request.viewer->account.empty() && !is_open;
  const auto now = read_clocks();
  const bool was_fresh = admin.facts.identities->is_fresh(now.steady);
  if (!lacks_tenant && (!request.key || is_still_valid(*admin.facts.identities, *request.key, now)))
    return std::nullopt;
  // Only a table that was fresh throughout the lookup can deny a key.
  const bool fresh = was_fresh && admin.facts.identities->is_fresh(now.steady);
  const auto why = problem_of(identity::verdict{fresh ? identity::refusal::unknown : identity::refusal::stale, {}});
  auto out = admin_error(request, why.type, why.detail);
  if (fresh) out.fields.emplace_back("WWW-Authenticate", "Bearer realm=\"burrow\"");
  return out;
}

http_response no_route_error(const admin_request& request) {
  std::string allowed;
  for (const auto& route : admin_routes()) {
    if (route.path != request.path) continue;
    if (!allowed.empty()) allowed += ", ";
    allowed += route.method == http_method::get ? "GET, HEAD" : route.method == http_method::post ? "POST" : "DELETE";
  }
  if (allowed.empty()) return admin_error(request, problem_type::not_found, "No such resource under /admin/v1.");
  auto out = admin_error(request, problem_type::method_not_allowed, "Allowed methods: " + allowed + ".");
  out.fields.emplace_back("Allow", allowed);
  return out;
}

http_response unknown_name_error(const admin_request& request, const std::string& name, std::string_view kind,
                                 std::string_view advice) {
  const auto shown = one_line(name, 64);
  return admin_error(request, problem_type::malformed, fmt::format("Unknown {} {}{}", kind, shown, advice),
                     {{"parameter", shown}});
}

rejection check_body_limits(const admin_call& call) {
  const auto& most = json_request_limits;
  const auto excess = says_json(call.content_type) ? find_json_excess(call.request.body_text, most) : json_excess::none;
  if (excess == json_excess::none) return std::nullopt;
  if (excess == json_excess::too_deep)
    return admin_error(call.request, problem_type::malformed,
                       fmt::format("The body is nested more than {} levels.", most.levels));
  return admin_error(call.request, problem_type::request_too_large,
                     fmt::format("The body may have at most {} bytes, {} values, and {} fields per object.", most.bytes,
                                 most.values, most.fields));
}

rejection check_field_names(const admin_route& route, const admin_request& request) {
  std::vector<std::string> known;
  for (const auto& field : admin_schemas().at(std::string(route.body)).at("properties").items())
    known.push_back(field.key());
  for (const auto& field : request.body.items()) {
    if (std::ranges::find(known, field.key()) != known.end()) continue;
    const auto near = nearest(field.key(), known);
    return unknown_name_error(request, field.key(), "field", near ? "; did you mean " + *near + "?" : ".");
  }
  return std::nullopt;
}

/// Checks a request that changes something, and parses its body. Unknown names are errors here, because ignoring a
/// misspelt `dry_run` would run the command.
rejection read_command(const admin_context& admin, admin_call& call) {
  auto& request = call.request;
  const bool is_strict = !admin.facts.with.values.unknown_parameters;
  if (const auto name = first_name(request.query); is_strict && !name.empty())
    return unknown_name_error(request, name, "parameter", ": this request takes its arguments as JSON in the body.");
  if (auto rejected = check_body_limits(call)) return rejected;
  if (call.route->body.empty()) {
    if (is_blank_body(request.body_text)) return std::nullopt;
    return admin_error(request, problem_type::malformed, "This request takes no body. Remove it.");
  }
  if (!says_json(call.content_type))
    return admin_error(request, problem_type::unsupported_media_type, "Set Content-Type to application/json.");
  request.body = parse_json(request.body_text, json_request_limits);
  if (!call.route->checks_fields) return std::nullopt;
  if (!request.body.is_object())
    return admin_error(request, problem_type::malformed,
                       with_syntax_error("The body must be a JSON object.", request.body_text));
  return check_field_names(*call.route, request);
}

/// A read that ignored a misspelt filter would show everything.
rejection check_spelling(const admin_context& admin, const admin_call& call) {
  if (admin.facts.with.values.unknown_parameters) return std::nullopt;
  const auto& known = call.route->parameters;
  for (const auto& name : query_names(call.request.query)) {
    if (std::ranges::count(known, std::string_view{name}, &admin_parameter::name) > 0) continue;
    for (const auto& parameter : known)
      if (is_misspelling(name, parameter.name))
        return unknown_name_error(call.request, name, "parameter", fmt::format("; did you mean {}?", parameter.name));
  }
  return std::nullopt;
}

http_response run_handler(admin_context& admin, admin_call& call) {
  try {
    if (auto rejected = is_safe(call.route->method) ? check_spelling(admin, call) : read_command(admin, call))
      return std::move(*rejected);
    return call.route->handler(admin, call.request);
  } catch (const nlohmann::ordered_json::exception& failure) { // another node's reply or a file has an unexpected shape
    spdlog::error("{} failed: {}", call.request.path, failure.what());
    return admin_error(call.request, problem_type::internal, "The node could not read some of its data. See its log.");
  }
}

account_view account_view_of(const http_request& http) {
  if (!http.viewer) return {};
  const auto& keys = http.viewer_keys;
  return {http.tenant, keys.empty() ? http.viewer->queues : combined_patterns(keys), http.viewer->role, keys};
}

} // namespace

admin_call read_admin_call(const admin_context& admin, const http_request& http) {
  admin_call call;
  call.route = find_admin_route(http.method, http.path);
  call.content_type = http.field("content-type");
  call.request.body_text = http.body.substr(0, json_request_limits.bytes + 1); // enough to tell that it is too large
  auto& request = call.request;
  request.prefix = http.forwarded.prefix;
  request.path = http.path;
  request.query = http.query;
  request.request_id = http.request_id;
  request.who = http.who;
  request.client = audit_name(http.who, http.client);
  request.key = http.viewer;
  request.has_auth_header = !http.field("authorization").empty() || !http.field("x-auth-token").empty();
  if (!http.admin) request.viewer = account_view_of(http);
  if (call.route != nullptr && call.route->read_headers != nullptr) call.route->read_headers(admin, http, request);
  return call;
}

http_response dispatch_admin_call(admin_context& admin, admin_call call) {
  if (auto rejected = check_key(admin, call)) return std::move(*rejected);
  if (call.route == nullptr) return no_route_error(call.request);
  if (is_safe(call.route->method)) return run_handler(admin, call);
  return run_audited(*admin.facts.audit, *call.route, call.request, [&] { return run_handler(admin, call); });
}

} // namespace burrow
