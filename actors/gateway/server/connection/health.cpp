#include "actors/gateway/server/connection/health.hpp"

#include "actors/gateway/text/json_write.hpp"

namespace burrow {
namespace {

http_response readiness_response(const http_request& request, gateway_shared& shared, const gate& by) {
  const std::lock_guard lock{shared.mutex};
  if (!shared.draining && shared.not_ready.empty()) return {200, {}, "ready\n"};
  problem why{shared.draining ? problem_type::draining : problem_type::unavailable, {}, {}};
  // Any client may ask. With authentication on, only a key that may read the status gets the reasons.
  if (by.admit(request, {identity::right::watch, {}, {}, false}).why != identity::refusal::none)
    return problem_response(request, why);
  why.members = ", \"reasons\": [";
  for (const auto& reason : shared.not_ready) {
    if (!why.members.ends_with('[')) why.members += ", ";
    json_string(why.members, reason);
    why.detail += (why.detail.empty() ? "" : "; ") + reason;
  }
  why.members += "]";
  return problem_response(request, why);
}

} // namespace

http_response health_response(const http_request& request, gateway_shared& shared, const gate& by) {
  if (request.method != http_method::get && request.method != http_method::head) {
    auto out = problem_response(request, {problem_type::method_not_allowed, {}, {}});
    out.fields.emplace_back("Allow", "GET, HEAD");
    return out;
  }
  auto out =
      request.path == "/healthz/ready" ? readiness_response(request, shared, by) : http_response{200, {}, "live\n"};
  if (out.status == 200) out.fields.emplace_back("Content-Type", "text/plain; charset=utf-8");
  out.fields.emplace_back("Cache-Control", "no-store");
  return out;
}

} // namespace burrow
