// The liveness and readiness probes. They need no actor, so they work when everything else is stuck.
#pragma once

#include "actors/gateway/server/io_thread.hpp"

namespace burrow {

[[nodiscard]] inline bool asks_for_health(const http_request& request) {
  return request.path == "/healthz/live" || request.path == "/healthz/ready";
}
[[nodiscard]] http_response health_response(const http_request& request, gateway_shared& shared, const gate& by);

} // namespace burrow
