// The checks that every request to /admin/v1 passes before its route's handler is called.
#pragma once

#include "node/admin/api/admin_request.hpp"
#include "node/admin/api/admin_routes.hpp"

namespace burrow {

/// A request that waits for a request thread.
struct admin_call {
  const admin_route* route = nullptr; ///< null if no route matches
  std::string content_type;
  admin_request request;
};

/// Finds the route and copies the request. Does not block.
[[nodiscard]] admin_call read_admin_call(const admin_context& admin, const http_request& http);
/// Checks the key, the query and the body, then calls the handler.
[[nodiscard]] http_response dispatch_admin_call(admin_context& admin, admin_call call);

} // namespace burrow
